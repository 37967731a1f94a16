package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.member.MemberMessage.CatchUp;
import coterie.consensus.member.MemberMessage.Entries;
import coterie.consensus.member.MemberMessage.Install;
import coterie.ring.NodeId;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Learns and applies the chosen entries, and serves them to members that lag. Every member is a
 * learner, whether or not it votes.
 *
 * <p>The node that gets an entry chosen announces it to all members once. A member that misses the
 * announcement asks a peer when it sees a later slot, or after a long silence. It receives the
 * missing entries, or a snapshot if they have been truncated (Chandra, Griesemer and Redstone,
 * "Paxos Made Live", PODC 2007, §4.2, §5.5).
 */
public final class Learner {

    /** How many of those it has asked it may ask again although it knows no reason to. */
    private static final int MAX_CONTACTS = 8;

    private final NodeId self;
    private final Generation generation;
    private final long incarnation;
    private final Log log;
    private final StateMachine machine;
    private final PendingProposals proposals;
    private final ElectionTimer leadership;
    private final LogSettings settings;
    private final RandomGenerator random;

    private @Nullable NodeId asked;
    private long askedNanos;
    private long pollNanos;
    private final SortedSet<NodeId> contacts = new TreeSet<>();

    Learner(
            NodeId self,
            DurableState state,
            Log log,
            StateMachine machine,
            PendingProposals proposals,
            ElectionTimer leadership,
            LogSettings settings,
            RandomGenerator random) {
        this.self = self;
        this.generation = state.generation();
        this.incarnation = state.incarnation();
        this.log = log;
        this.machine = machine;
        this.proposals = proposals;
        this.leadership = leadership;
        this.settings = settings;
        this.random = random;
        this.pollNanos = leadership.heardNanos();
        replay(state);
    }

    private void replay(DurableState state) {
        LogSlot covered = state.snapshot().slot();
        log.install(state.snapshot());
        log.keep(state.entries().headMap(covered.next()));
        if (!generation.equals(Generation.NONE)) {
            machine.restore(state.snapshot().state());
        }
        state.entries().tailMap(covered.next()).values().forEach(this::append);
    }

    private LogNotification.Learned append(Entry entry) {
        LogNotification.Learned learned = log.append(entry);
        if (learned.effective() && entry instanceof Entry.Command command) {
            machine.apply(learned.slot(), command.bytes());
        }
        return learned;
    }

    /** This was chosen in the next slot. */
    public void learn(Entry entry, EffectsBuilder turn) {
        LogNotification.Learned learned = append(entry);
        turn.persist(new StateWrite.Chosen(learned.slot(), entry));
        turn.tell(learned);
        if (!learned.effective()) {
            turn.mark(LogEvent.ENTRY_VOID);
        }
        if (log.size() >= 2L * settings.keptEntries()) {
            Snapshot snapshot = log.snapshot(learned.slot(), machine.snapshot());
            LogSlot keptFrom = learned.slot().plus(1L - settings.keptEntries());
            log.truncate(snapshot, keptFrom);
            turn.persist(new StateWrite.Snapshotted(snapshot, keptFrom));
            turn.mark(LogEvent.LOG_TRUNCATED);
        }
        proposals.learned(learned, turn);
    }

    /** Who is to hear of what was chosen: all others. */
    public SortedSet<NodeId> audience() {
        SortedSet<NodeId> all = new TreeSet<>(log.voters().nodes());
        if (!generation.equals(Generation.NONE)) {
            all.addAll(machine.members());
        }
        all.remove(self);
        return all;
    }

    /**
     * Tells the members that do not vote that this node leads now. Voters hear its heartbeats;
     * others would go on asking its predecessor for their leases until these have run out.
     */
    public void announceLead(EffectsBuilder turn) {
        SortedSet<NodeId> others = audience();
        others.removeAll(log.voters().nodes());
        turn.send(others, new Entries(generation, log.next(), List.of(), log.next(), self));
    }

    /** The one who got it chosen says so. */
    public void chosen(NodeId proposer, LogSlot slot, Entry entry, EffectsBuilder turn) {
        if (log.next().isBefore(slot)) {
            catchUp(proposer, turn);
        } else if (slot.isBefore(log.next())) {
            mustAgree(slot, entry);
        } else if (!log.voters().contains(proposer)) {
            turn.mark(LogEvent.NOT_A_VOTER);
        } else {
            leadership.heard(proposer, turn.nowNanos());
            learn(entry, turn);
        }
    }

    /** This was chosen in that slot, which may have been learned from another member already. */
    public void learnAt(LogSlot slot, Entry entry, EffectsBuilder turn) {
        if (slot.isBefore(log.next())) {
            mustAgree(slot, entry);
        } else if (slot.equals(log.next())) {
            learn(entry, turn);
        }
    }

    /** All that it has learned. */
    public Snapshot snapshot() {
        return log.snapshot(log.next().plus(-1), machine.snapshot());
    }

    /**
     * @throws IllegalStateException where another entry was learned: two were chosen in one slot
     */
    private void mustAgree(LogSlot slot, Entry entry) {
        Entry known = log.at(slot);
        if (known != null && !known.equals(entry)) {
            throw new IllegalStateException(
                    "two entries in slot " + slot + ": " + known + ", " + entry);
        }
    }

    /** Asks somebody for what it has missed, unless an answer is being waited for. */
    public void catchUp(NodeId peer, EffectsBuilder turn) {
        if (contacts.size() >= MAX_CONTACTS && !contacts.contains(peer)) {
            contacts.removeFirst();
        }
        contacts.add(peer);
        if (asked == null || turn.nowNanos() - askedNanos >= settings.retryNanos()) {
            asked = peer;
            askedNanos = turn.nowNanos();
            turn.send(peer, new CatchUp(generation, log.next(), incarnation));
        }
    }

    /** Whether an answer of this one is being waited for. */
    boolean hasAsked(NodeId peer) {
        return peer.equals(asked);
    }

    /** Answers one who is behind, or may be. */
    public void teach(NodeId peer, LogSlot from, @Nullable NodeId leader, EffectsBuilder turn) {
        if (log.next().isBefore(from)) {
            catchUp(peer, turn);
        }
        boolean atEnd = !from.isBefore(log.next());
        if (atEnd || log.at(from) != null) {
            List<Entry> entries = log.batch(from, settings.batchBytes());
            turn.send(peer, new Entries(generation, from, entries, log.next(), leader));
        } else {
            turn.send(peer, new Install(log.snapshot()));
        }
    }

    /** Somebody tells what it has missed. */
    void entries(NodeId peer, Entries message, EffectsBuilder turn) {
        boolean expected = peer.equals(asked);
        if (!expected && !audience().contains(peer)) {
            turn.mark(LogEvent.NOT_A_VOTER);
            return;
        }
        asked = expected ? null : asked;
        if (message.leader() != null) {
            boolean isVoter = log.voters().contains(peer);
            leadership.hinted(message.leader(), peer, isVoter, turn.nowNanos());
        }
        LogSlot before = log.next();
        LogSlot slot = message.slot();
        for (Entry entry : message.entries()) {
            learnAt(slot, entry, turn);
            slot = slot.next();
        }
        boolean progress = before.isBefore(log.next());
        if (progress) {
            turn.mark(LogEvent.CAUGHT_UP_BY_ENTRIES);
        }
        if (progress && log.next().isBefore(message.next())) {
            catchUp(peer, turn);
        }
    }

    /** Somebody tells all that came before the entries that it has kept. */
    void install(NodeId peer, Install message, EffectsBuilder turn) {
        if (!peer.equals(asked) && !audience().contains(peer)) {
            turn.mark(LogEvent.NOT_A_VOTER);
            return;
        }
        asked = null;
        if (leapTo(message.snapshot(), turn)) {
            catchUp(peer, turn);
        }
    }

    /**
     * Takes a snapshot if it tells of more than this node has learned, and returns whether it does.
     */
    public boolean leapTo(Snapshot snapshot, EffectsBuilder turn) {
        boolean isAhead = !snapshot.slot().isBefore(log.next());
        if (isAhead) {
            log.install(snapshot);
            machine.restore(snapshot.state());
            turn.persist(new StateWrite.Snapshotted(snapshot, log.next()));
            turn.tell(new LogNotification.Installed(generation, snapshot.slot()));
            turn.mark(LogEvent.CAUGHT_UP_BY_SNAPSHOT);
            proposals.installed(turn);
        }
        return isAhead;
    }

    /** Asks somebody, the leader every other time, if nothing was heard for long. */
    void tick(@Nullable NodeId leader, EffectsBuilder turn) {
        if (turn.nowNanos() - pollNanos < 0) {
            return;
        }
        pollNanos =
                turn.nowNanos() + settings.pollNanos() / 2 + random.nextLong(settings.pollNanos());
        SortedSet<NodeId> others = audience();
        others.addAll(contacts);
        boolean quiet = turn.nowNanos() - leadership.heardNanos() >= settings.pollNanos();
        if (quiet && !others.isEmpty()) {
            boolean preferLeader = random.nextBoolean();
            NodeId any = List.copyOf(others).get(random.nextInt(others.size()));
            catchUp(leader != null && preferLeader ? leader : any, turn);
        }
    }
}
