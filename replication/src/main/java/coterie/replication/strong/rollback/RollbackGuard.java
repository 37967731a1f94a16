package coterie.replication.strong.rollback;

import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment;
import coterie.replication.shard.StateStore;
import coterie.replication.shard.Witnesses;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Detects that this node's data directory was restored from a copy, and stores the progress of the
 * other members so that they can do the same.
 *
 * <p>A restored directory would reuse dots and break its Paxos promises. So each run of a node
 * ({@link ProcessRun}) has a random name, and the node reports that name and its storage position
 * to other members before it acknowledges a write. A starting node queries all members. If one
 * remembers more than the directory contains, the node counts as having lost its disk. (Matetic et
 * al., "ROTE", USENIX Security 2017, protect enclaves in the same way.)
 *
 * <p>Any one member may be the only witness. A directory whose files were copied therefore waits
 * for all of them. Any other directory waits only for a few seconds, so that a node can restart
 * while another is dead.
 *
 * <p>A member learns of the new life only after its response has been acted on, so that a crash in
 * between loses no evidence. Incarnations are kept only after every member has stored this life.
 */
public final class RollbackGuard implements Witnesses {

    /** How long this node's replies do not count while a member has yet to respond. */
    static final long TIMEOUT_NANOS = 5_000_000_000L;

    /** The same if the only members that have not responded are disconnected. */
    static final long ABSENT_TIMEOUT_NANOS = 1_000_000_000L;

    /** The first pause before a silent member is asked again. */
    static final Backoff RETRIES = new Backoff(500_000_000L, 60_000_000_000L);

    /** How often a mark is made while the node writes. It also covers background writes. */
    static final long MARK_NANOS = 10_000_000_000L;

    /** How long the positions of other members wait in memory before they are saved. */
    static final long POSITION_SAVE_NANOS = 1_000_000_000L;

    /** To how many members a mark is sent; all are asked at the next start, so a few suffice. */
    static final int TOLD_OF_MARKS = 3;

    private final Environment environment;
    private final RollbackPort port;
    private final StateStore store;
    private final Supplier<Epoch> epoch;
    private final long life;
    private final long identity;
    private final RunHistory found;
    private final long startedNanos;
    private final Set<NodeId> gone = new TreeSet<>();
    private final Set<NodeId> heard = new TreeSet<>();
    private final Set<NodeId> takingPositions = new TreeSet<>();
    private final Set<NodeId> informed = new TreeSet<>();
    private final Set<NodeId> toAnswer = new TreeSet<>();
    private final Map<NodeId, ProcessRun> unsavedPositions = new TreeMap<>();
    private final List<ProcessRun> unseen = new ArrayList<>();
    private RunHistory lives;
    private long marks;
    private long savedMarks;
    private long markedPosition;
    private boolean isSaving;
    private boolean isUnsaved;
    private boolean isPositionSaveDue;
    private boolean isBegun;
    private boolean isCopy;
    private boolean isForgetting;
    private boolean hasForgotten;
    private volatile long order;
    private volatile List<NodeId> witnesses = List.of();
    private volatile List<NodeId> awaited = List.of();
    private volatile boolean isSettled;
    private volatile boolean isVouchedFor;

    /**
     * @param epoch of the ring that this node uses; called from any thread
     */
    public RollbackGuard(
            RollbackInputs memory,
            Environment environment,
            RollbackPort port,
            Supplier<Epoch> epoch) {
        this.environment = environment;
        this.port = port;
        this.store = memory.store();
        this.epoch = epoch;
        this.found = memory.found().endedAt(port.recoveredPosition());
        this.life = memory.life();
        this.identity = memory.identity();
        this.isCopy = memory.isCopy();
        // The clock orders a life on a new disk after lives that only an absent member remembers.
        // If it was set back, that member can cause one needless repair.
        this.order = Math.max(found.nextOrder(), environment.wallMillis());
        this.lives = isCopy ? found : found.in(identity);
        this.markedPosition = port.position();
        this.startedNanos = environment.nanos();
    }

    /** Begins to ask, and records this life in the directory before any member learns of it. */
    public void start() {
        save();
        askAgain(0);
        settle();
        environment.after(ABSENT_TIMEOUT_NANOS, this::settle);
        environment.after(TIMEOUT_NANOS, this::settle);
        environment.after(MARK_NANOS, this::markWrites);
    }

    /**
     * Whether enough members have been asked. Until then this node may have lost data without
     * knowing it. From any thread.
     */
    public boolean isSettled() {
        return isSettled;
    }

    /**
     * Whether a member, if there is any, has responded, and its response has been acted on. No
     * timeout replaces this. From any thread.
     */
    public boolean isVouchedFor() {
        return isVouchedFor;
    }

    /** The members for which a copied directory still waits. From any thread. */
    public List<NodeId> awaited() {
        return awaited;
    }

    /** An operator states that the copied directory is current, so it waits like any other. */
    public void trust() {
        if (isCopy) {
            isCopy = false;
            lives = lives.in(identity);
            save();
            settle();
        }
    }

    @Override
    public List<NodeId> witnesses() {
        return witnesses;
    }

    @Override
    public PositionReport position() {
        return new PositionReport(epoch.get(), life, port.position(), order);
    }

    /** The member can be told something; perhaps again, since it may have lost its disk. */
    public void connected(NodeId member) {
        gone.remove(member);
        ask(member);
        settle();
    }

    /** The member may be about to be restored, and may have been this node's only witness. */
    public void disconnected(NodeId member) {
        gone.add(member);
        if (unsavedPositions.containsKey(member)) {
            save();
        }
        boolean wasWitness = witnesses.contains(member);
        settle();
        if (wasWitness && port.position() > markedPosition && !witnesses.isEmpty()) {
            environment.send(witnesses.getFirst(), position());
        }
    }

    /**
     * The cluster metadata has changed: the members may be others, and this node may have voted.
     */
    public void metadataChanged() {
        mark();
        settle();
    }

    private void askAgain(int attempts) {
        List<NodeId> silent = new ArrayList<>(port.others());
        silent.removeAll(informed);
        silent.removeAll(gone);
        silent.forEach(this::ask);
        environment.after(RETRIES.ceilingNanos(attempts), () -> askAgain(attempts + 1));
    }

    /** Asks what it remembers; then, once that has been acted on, to remember this life. */
    private void ask(NodeId member) {
        if (!heard.contains(member)) {
            environment.send(member, new WitnessRequest(epoch.get(), 0, 0, 0, 0));
        } else if (isBegun && !isForgetting) {
            environment.send(
                    member,
                    new WitnessRequest(epoch.get(), life, savedMarks, port.position(), order));
        }
    }

    /** A member says what it remembers of this node. */
    public void received(NodeId from, WitnessReply answer) {
        if (answer.position() != WitnessReply.NO_POSITIONS) {
            takingPositions.add(from);
        }
        ProcessRun remembered =
                new ProcessRun(
                        answer.life(),
                        answer.marks(),
                        Math.max(0, answer.position()),
                        answer.order());
        if (remembered.name() == life) {
            informed.add(from);
            if (!hasForgotten && informed.containsAll(port.others())) {
                port.keepIncarnations();
            }
        } else if (heard.add(from)) {
            order = Math.max(order, remembered.order() + 1);
            if (!found.include(remembered)) {
                unseen.add(remembered);
                forget();
            }
            ask(from);
        }
        settle();
    }

    /** Once in a life: it also covers whatever else the directory turns out to lack. */
    private void forget() {
        if (!hasForgotten) {
            hasForgotten = true;
            isForgetting = true;
            port.forgot(() -> {
                isForgetting = false;
                isCopy = false;
                save();
                heard.forEach(this::ask);
                settle();
            });
        } else if (!isForgetting) {
            save();
        }
    }

    private void settle() {
        long waitedNanos = environment.nanos() - startedNanos;
        List<NodeId> others = port.others();
        List<NodeId> silent = new ArrayList<>(others);
        silent.removeAll(heard);
        silent.removeAll(informed);
        if (isCopy && !hasForgotten && silent.stream().allMatch(port::isGivenUp)) {
            trust();
            return;
        }
        awaited = isCopy && !hasForgotten ? List.copyOf(silent) : List.of();
        if (waitedNanos >= ABSENT_TIMEOUT_NANOS) {
            silent.removeAll(gone);
        }
        isSettled |= !isForgetting && !isCopy && (silent.isEmpty() || waitedNanos >= TIMEOUT_NANOS);
        isVouchedFor = !isForgetting && (!heard.isEmpty() || others.isEmpty());
        witnesses =
                isBegun && !isForgetting
                        ? others.stream()
                                .filter(one -> takingPositions.contains(one) && !gone.contains(one))
                                .toList()
                        : List.of();
    }

    /**
     * A member asks what this node remembers of it, or has it remember something. A request is
     * served from memory, so that a full disk here keeps no other node from starting. New
     * information is acknowledged once it is on disk.
     */
    public void received(NodeId from, WitnessRequest request) {
        if (request.life() == ProcessRun.NONE.name()) {
            answer(from);
            return;
        }
        RunHistory before = lives;
        takePositions();
        lives =
                lives.with(
                        from,
                        new ProcessRun(
                                request.life(),
                                request.marks(),
                                request.position(),
                                request.order()));
        if (isSaving || !lives.equals(before)) {
            toAnswer.add(from);
            save();
        } else {
            answer(from);
        }
    }

    /** A member reports its position. That happens with most writes, so saves are batched. */
    public void received(NodeId from, PositionReport report) {
        if (!isPositionSaveDue) {
            isPositionSaveDue = true;
            environment.after(POSITION_SAVE_NANOS, this::savePositions);
        }
        ProcessRun reported = new ProcessRun(report.life(), 0, report.position(), report.order());
        unsavedPositions.merge(
                from,
                reported,
                (one, other) ->
                        one.name() == other.name()
                                ? one.merged(other)
                                : one.order() > other.order() ? one : other);
    }

    private void savePositions() {
        isPositionSaveDue = false;
        if (!unsavedPositions.isEmpty()) {
            save();
        }
    }

    private void takePositions() {
        unsavedPositions.forEach((member, reported) -> lives = lives.with(member, reported));
        unsavedPositions.clear();
    }

    private void answer(NodeId member) {
        ProcessRun reported = unsavedPositions.get(member);
        ProcessRun last = (reported == null ? lives : lives.with(member, reported)).of(member);
        environment.send(
                member,
                new WitnessReply(
                        epoch.get(), last.name(), last.marks(), last.position(), last.order()));
    }

    private void markWrites() {
        environment.after(MARK_NANOS, this::markWrites);
        if (port.position() > markedPosition) {
            mark();
        }
    }

    private void mark() {
        marks++;
        markedPosition = port.position();
        lives = lives.among(port.others());
        save();
    }

    /** One save at a time; what comes meanwhile goes into the next. */
    private void save() {
        isUnsaved = isSaving;
        if (isSaving) {
            return;
        }
        isSaving = true;
        takePositions();
        lives = lives.with(new ProcessRun(life, marks, ProcessRun.OPEN, order));
        if (hasForgotten && !isForgetting) {
            unseen.forEach(dealtWith -> lives = lives.with(dealtWith));
            unseen.clear();
            lives = lives.since(order).in(identity);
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
            settle();
        }
        if (marksSaved > savedMarks) {
            savedMarks = marksSaved;
            tellOfMarks();
        }
        if (isUnsaved) {
            save();
        }
    }

    /** A few of the members that know of this life, chosen at random. */
    private void tellOfMarks() {
        List<NodeId> members = new ArrayList<>(informed);
        members.retainAll(heard);
        members.removeAll(gone);
        for (int i = 0; i < TOLD_OF_MARKS && !members.isEmpty(); i++) {
            ask(members.remove(environment.random().nextInt(members.size())));
        }
    }
}
