package coterie.replication.rollback;

import coterie.replication.message.Remember;
import coterie.replication.message.Remembered;
import coterie.replication.shard.Environment;
import coterie.replication.shard.StateStore;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Finds out whether this node's folder is older than what the node has done, and remembers for the
 * others how far they were.
 *
 * <p>A folder that is put back from a copy cannot tell. It would issue dots that it has issued
 * before, and answer reads as if it had heard of every write. So each life of a node has a random
 * name, and the other members write down the last one of which they were told. A node that starts
 * asks them: whoever names a life that the folder has not seen, or more marks than it has, was told
 * so by a later state of it. (Matetic et al., "ROTE", USENIX Security 2017, guard enclaves in the
 * same way.)
 *
 * <p>A member is told of the new life only once what it remembered has been dealt with, so that a
 * crash in between forgets nothing. And incarnations are kept only once every member has written
 * this life down: whatever copy is put back later, a single one of them will know better.
 */
public final class RollbackGuard {

    /** How long replies of this node count for nothing while a member has yet to answer. */
    static final long PATIENCE_NANOS = 5_000_000_000L;

    /** The same where the only ones that have not answered are out of reach. */
    static final long ABSENT_PATIENCE_NANOS = 1_000_000_000L;

    /** How often a member is asked again that has not answered, at first. */
    static final long RETRY_NANOS = 500_000_000L;

    /** The same later on: it may be of a version that never answers. */
    static final long LONGEST_RETRY_NANOS = 60_000_000_000L;

    /** How much a folder that is rolled back within a life may lose unnoticed. */
    static final long MARK_NANOS = 10_000_000_000L;

    /** To how many members a mark is told; each is asked at the next start, so a few are enough. */
    static final int TOLD_OF_MARKS = 3;

    private final Environment environment;
    private final RollbackPort port;
    private final StateStore store;
    private final Supplier<Epoch> epoch;
    private final long life;
    private final Lives found;
    private final long startedNanos;
    private final Set<NodeId> gone = new TreeSet<>();
    private final Set<NodeId> heard = new TreeSet<>();
    private final Set<NodeId> informed = new TreeSet<>();
    private final Set<NodeId> toAnswer = new TreeSet<>();
    private final List<Life> unseen = new ArrayList<>();
    private Lives lives;
    private long marks;
    private long savedMarks;
    private boolean isSaving;
    private boolean isUnsaved;
    private boolean isBegun;
    private boolean isForgetting;
    private boolean hasForgotten;
    private volatile boolean isSettled;
    private volatile boolean isVouchedFor;

    /**
     * @param epoch of the ring that this node goes by
     */
    public RollbackGuard(
            Memory memory, Environment environment, RollbackPort port, Supplier<Epoch> epoch) {
        this.environment = environment;
        this.port = port;
        this.store = memory.store();
        this.epoch = epoch;
        this.found = memory.found();
        this.life = memory.life();
        this.lives = found.with(new Life(life, 0));
        this.startedNanos = environment.nanos();
    }

    /** Begins to ask, and has the folder know of this life, before anybody else does. */
    public void start() {
        save();
        askAgain(RETRY_NANOS);
        settle();
        environment.after(ABSENT_PATIENCE_NANOS, this::settle);
        environment.after(PATIENCE_NANOS, this::settle);
        environment.after(MARK_NANOS, this::mark);
    }

    /**
     * Whether the others have been asked, as far as they can be: until then this node may have
     * forgotten something without knowing it. From any thread.
     */
    public boolean isSettled() {
        return isSettled;
    }

    /**
     * Whether a member, if there is any, has said what it remembers, and that is dealt with. No
     * waiting stands in for this. From any thread.
     */
    public boolean isVouchedFor() {
        return isVouchedFor;
    }

    /** The member can be told something; perhaps again, since it may have lost its disk. */
    public void connected(NodeId member) {
        gone.remove(member);
        ask(member);
    }

    /** Nothing reaches the member. */
    public void disconnected(NodeId member) {
        gone.add(member);
    }

    private void askAgain(long pauseNanos) {
        List<NodeId> silent = new ArrayList<>(port.others());
        silent.removeAll(informed);
        silent.removeAll(gone);
        silent.forEach(this::ask);
        environment.after(
                pauseNanos, () -> askAgain(Math.min(LONGEST_RETRY_NANOS, 2 * pauseNanos)));
    }

    /** What it remembers; then, once that is dealt with, to remember this life. */
    private void ask(NodeId member) {
        if (!heard.contains(member)) {
            tell(member, Life.NONE);
        } else if (isBegun && !isForgetting) {
            tell(member, new Life(life, savedMarks));
        }
    }

    private void tell(NodeId member, Life what) {
        environment.send(member, new Remember(epoch.get(), what.name(), what.marks()));
    }

    /** A member says what it remembers of this node. */
    public void received(NodeId from, Remembered answer) {
        Life remembered = new Life(answer.life(), answer.marks());
        if (remembered.name() == life) {
            informed.add(from);
            if (!hasForgotten && informed.containsAll(port.others())) {
                port.keepIncarnations();
            }
        } else if (heard.add(from)) {
            if (!found.include(remembered)) {
                unseen.add(remembered);
                forget();
            }
            ask(from);
        }
        settle();
    }

    /** Once in a life: whatever else it has not seen is dealt with by that, too. */
    private void forget() {
        if (!hasForgotten) {
            hasForgotten = true;
            isForgetting = true;
            port.forgot(() -> {
                isForgetting = false;
                save();
                heard.forEach(this::ask);
                settle();
            });
        }
    }

    private void settle() {
        long waitedNanos = environment.nanos() - startedNanos;
        List<NodeId> silent = new ArrayList<>(port.others());
        silent.removeAll(heard);
        silent.removeAll(informed);
        if (waitedNanos >= ABSENT_PATIENCE_NANOS) {
            silent.removeAll(gone);
        }
        isSettled |= !isForgetting && (silent.isEmpty() || waitedNanos >= PATIENCE_NANOS);
        isVouchedFor = !isForgetting && (!heard.isEmpty() || port.others().isEmpty());
    }

    /**
     * A member asks what this node remembers of it, or has it remember something. What it asks is
     * answered from memory, since a disk that is full here is to keep nobody from starting; what it
     * tells is acknowledged once it is on disk.
     */
    public void received(NodeId from, Remember request) {
        if (request.life() == Life.NONE.name()) {
            answer(from);
            return;
        }
        Lives before = lives;
        lives = lives.with(from, new Life(request.life(), request.marks()));
        if (isSaving || !lives.equals(before)) {
            toAnswer.add(from);
            save();
        } else {
            answer(from);
        }
    }

    private void answer(NodeId member) {
        Life last = lives.of(member);
        environment.send(member, new Remembered(epoch.get(), last.name(), last.marks()));
    }

    private void mark() {
        environment.after(MARK_NANOS, this::mark);
        if (port.hasWritten()) {
            marks++;
            lives = lives.among(port.others()).with(new Life(life, marks));
            save();
        }
    }

    /** One save at a time; what comes meanwhile goes into the next. */
    private void save() {
        isUnsaved = isSaving;
        if (isSaving) {
            return;
        }
        isSaving = true;
        if (!isForgetting) {
            unseen.forEach(dealtWith -> lives = lives.with(dealtWith));
            unseen.clear();
        }
        List<NodeId> waiting = List.copyOf(toAnswer);
        toAnswer.clear();
        long marksSaved = marks;
        store.save(lives.encode(), () -> saved(waiting, marksSaved));
    }

    private void saved(List<NodeId> waiting, long marksSaved) {
        isSaving = false;
        waiting.forEach(this::answer);
        if (!isBegun) {
            isBegun = true;
            heard.forEach(this::ask);
        }
        if (marksSaved > savedMarks) {
            savedMarks = marksSaved;
            tellOfMarks();
        }
        if (isUnsaved) {
            save();
        }
    }

    /** A few of those who know of this life, chosen at random. */
    private void tellOfMarks() {
        List<NodeId> members = new ArrayList<>(informed);
        members.removeAll(gone);
        for (int i = 0; i < TOLD_OF_MARKS && !members.isEmpty(); i++) {
            NodeId member = members.remove(environment.random().nextInt(members.size()));
            tell(member, new Life(life, savedMarks));
        }
    }
}
