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

    /**
     * The maximum number of earlier catch-up peers to remember. They can be polled even if they are
     * not known to be members.
     */
    private static final int MAX_EARLIER_CATCH_UP_PEERS = 8;

    private final NodeId self;
    private final Generation generation;
    private final long incarnation;
    private final Log log;
    private final StateMachine stateMachine;
    private final PendingProposals proposals;
    private final ElectionTimer electionTimer;
    private final LogSettings settings;
    private final RandomGenerator random;

    private @Nullable NodeId catchUpPeer;
    private long catchUpSentNanos;
    private long nextPollNanos;
    private final SortedSet<NodeId> earlierCatchUpPeers = new TreeSet<>();

    Learner(
            NodeId self,
            DurableState state,
            Log log,
            StateMachine stateMachine,
            PendingProposals proposals,
            ElectionTimer electionTimer,
            LogSettings settings,
            RandomGenerator random) {
        this.self = self;
        this.generation = state.generation();
        this.incarnation = state.incarnation();
        this.log = log;
        this.stateMachine = stateMachine;
        this.proposals = proposals;
        this.electionTimer = electionTimer;
        this.settings = settings;
        this.random = random;
        this.nextPollNanos = electionTimer.lastLeaderContactNanos();
        replay(state);
    }

    private void replay(DurableState state) {
        LogSlot snapshotSlot = state.snapshot().slot();
        log.install(state.snapshot());
        log.retainEarlierEntries(state.entries().headMap(snapshotSlot.next()));
        if (!generation.equals(Generation.NONE)) {
            stateMachine.restore(state.snapshot().state());
        }
        state.entries().tailMap(snapshotSlot.next()).values().forEach(this::append);
    }

    private LogNotification.Learned append(Entry entry) {
        LogNotification.Learned learned = log.append(entry);
        if (learned.effective() && entry instanceof Entry.Command command) {
            stateMachine.apply(learned.slot(), command.bytes());
        }
        return learned;
    }

    /** Applies and persists the entry that was chosen in the next slot. */
    public void learn(Entry entry, EffectsBuilder effects) {
        LogNotification.Learned learned = append(entry);
        effects.persist(new StateWrite.Chosen(learned.slot(), entry));
        effects.addNotification(learned);
        if (!learned.effective()) {
            effects.recordEvent(LogEvent.ENTRY_VOID);
        }
        if (log.size() >= 2L * settings.retainedEntries()) {
            Snapshot snapshot = log.snapshot(learned.slot(), stateMachine.snapshot());
            LogSlot firstRetainedSlot = learned.slot().plus(1L - settings.retainedEntries());
            log.truncate(snapshot, firstRetainedSlot);
            effects.persist(new StateWrite.Snapshotted(snapshot, firstRetainedSlot));
            effects.recordEvent(LogEvent.LOG_TRUNCATED);
        }
        proposals.onLearned(learned, effects);
    }

    /** Returns all other members and voters, which must be notified of chosen entries. */
    public SortedSet<NodeId> peers() {
        SortedSet<NodeId> peers = new TreeSet<>(log.voters().nodes());
        if (!generation.equals(Generation.NONE)) {
            peers.addAll(stateMachine.members());
        }
        peers.remove(self);
        return peers;
    }

    /**
     * Notifies non-voters that this node is the new leader. They receive no heartbeats, and would
     * otherwise send lease renewals to the previous leader until their leases expire.
     */
    public void announceLeadership(EffectsBuilder effects) {
        SortedSet<NodeId> nonVoters = peers();
        nonVoters.removeAll(log.voters().nodes());
        effects.send(
                nonVoters,
                new Entries(generation, log.nextSlot(), List.of(), log.nextSlot(), self));
    }

    /** Handles a proposer's announcement that an entry was chosen. */
    public void onChosen(NodeId proposer, LogSlot slot, Entry entry, EffectsBuilder effects) {
        if (log.nextSlot().isBefore(slot)) {
            catchUp(proposer, effects);
        } else if (slot.isBefore(log.nextSlot())) {
            requireSameEntry(slot, entry);
        } else if (!log.voters().contains(proposer)) {
            effects.recordEvent(LogEvent.NOT_A_VOTER);
        } else {
            electionTimer.onLeaderMessage(proposer, effects.nowNanos());
            learn(entry, effects);
            // It has removed itself from the voters. Waiting for its silence would end short
            // leases.
            if (!log.voters().contains(proposer)) {
                electionTimer.backOff(effects.nowNanos());
            }
        }
    }

    /**
     * Learns a chosen entry if it is for the next slot, or checks it against the log if its slot is
     * already learned.
     */
    public void learnAt(LogSlot slot, Entry entry, EffectsBuilder effects) {
        if (slot.isBefore(log.nextSlot())) {
            requireSameEntry(slot, entry);
        } else if (slot.equals(log.nextSlot())) {
            learn(entry, effects);
        }
    }

    /** Returns a snapshot of all learned entries. */
    public Snapshot snapshot() {
        return log.snapshot(log.nextSlot().plus(-1), stateMachine.snapshot());
    }

    /**
     * @throws IllegalStateException if a different entry was learned in the slot, which violates
     *     consensus safety
     */
    private void requireSameEntry(LogSlot slot, Entry entry) {
        Entry learnedEntry = log.entryAt(slot);
        if (learnedEntry != null && !learnedEntry.equals(entry)) {
            throw new IllegalStateException(
                    "two entries in slot " + slot + ": " + learnedEntry + ", " + entry);
        }
    }

    /**
     * Requests missing entries from the peer, unless a recent request is still awaiting its reply.
     */
    public void catchUp(NodeId peer, EffectsBuilder effects) {
        if (earlierCatchUpPeers.size() >= MAX_EARLIER_CATCH_UP_PEERS
                && !earlierCatchUpPeers.contains(peer)) {
            earlierCatchUpPeers.removeFirst();
        }
        earlierCatchUpPeers.add(peer);
        if (catchUpPeer == null || effects.nowNanos() - catchUpSentNanos >= settings.retryNanos()) {
            catchUpPeer = peer;
            catchUpSentNanos = effects.nowNanos();
            effects.send(peer, new CatchUp(generation, log.nextSlot(), incarnation));
        }
    }

    boolean isCatchingUpFrom(NodeId peer) {
        return peer.equals(catchUpPeer);
    }

    /**
     * Sends the peer a batch of entries starting at {@code from}, or the snapshot if they have been
     * truncated.
     */
    public void sendMissingEntries(
            NodeId peer, LogSlot from, @Nullable NodeId leader, EffectsBuilder effects) {
        if (log.nextSlot().isBefore(from)) {
            catchUp(peer, effects);
        }
        boolean atEnd = !from.isBefore(log.nextSlot());
        if (atEnd || log.entryAt(from) != null) {
            List<Entry> entries = log.batch(from, settings.batchBytes());
            effects.send(peer, new Entries(generation, from, entries, log.nextSlot(), leader));
        } else {
            effects.send(peer, new Install(log.snapshot()));
        }
    }

    void onEntries(NodeId peer, Entries message, EffectsBuilder effects) {
        boolean wasRequested = peer.equals(catchUpPeer);
        if (!wasRequested && !peers().contains(peer)) {
            effects.recordEvent(LogEvent.NOT_A_VOTER);
            return;
        }
        catchUpPeer = wasRequested ? null : catchUpPeer;
        // A former leader that repeated such a report would keep it alive.
        if (message.leader() != null && !message.leader().equals(self)) {
            boolean isVoter = log.voters().contains(peer);
            electionTimer.onLeaderReported(message.leader(), peer, isVoter, effects.nowNanos());
        }
        LogSlot previousNextSlot = log.nextSlot();
        LogSlot slot = message.slot();
        for (Entry entry : message.entries()) {
            learnAt(slot, entry, effects);
            slot = slot.next();
        }
        boolean madeProgress = previousNextSlot.isBefore(log.nextSlot());
        if (madeProgress) {
            effects.recordEvent(LogEvent.CAUGHT_UP_BY_ENTRIES);
        }
        if (madeProgress && log.nextSlot().isBefore(message.next())) {
            catchUp(peer, effects);
        }
    }

    void onInstall(NodeId peer, Install message, EffectsBuilder effects) {
        if (!peer.equals(catchUpPeer) && !peers().contains(peer)) {
            effects.recordEvent(LogEvent.NOT_A_VOTER);
            return;
        }
        catchUpPeer = null;
        if (installIfNewer(message.snapshot(), effects)) {
            catchUp(peer, effects);
        }
    }

    /**
     * Installs the snapshot if it is ahead of the local log, and returns whether it was installed.
     */
    public boolean installIfNewer(Snapshot snapshot, EffectsBuilder effects) {
        boolean isAhead = !snapshot.slot().isBefore(log.nextSlot());
        if (isAhead) {
            log.install(snapshot);
            stateMachine.restore(snapshot.state());
            effects.persist(new StateWrite.Snapshotted(snapshot, log.nextSlot()));
            effects.addNotification(
                    new LogNotification.SnapshotInstalled(generation, snapshot.slot()));
            effects.recordEvent(LogEvent.CAUGHT_UP_BY_SNAPSHOT);
            proposals.onSnapshotInstalled(effects);
        }
        return isAhead;
    }

    /**
     * Polls for missed entries if the leader has been silent. Half of the polls go to the leader,
     * and the rest to a random peer.
     */
    void tick(@Nullable NodeId leader, EffectsBuilder effects) {
        if (effects.nowNanos() - nextPollNanos < 0) {
            return;
        }
        nextPollNanos =
                effects.nowNanos()
                        + settings.pollNanos() / 2
                        + random.nextLong(settings.pollNanos());
        SortedSet<NodeId> candidates = peers();
        candidates.addAll(earlierCatchUpPeers);
        boolean isLeaderSilent =
                effects.nowNanos() - electionTimer.lastLeaderContactNanos() >= settings.pollNanos();
        if (isLeaderSilent && !candidates.isEmpty()) {
            boolean preferLeader = random.nextBoolean();
            NodeId randomPeer = List.copyOf(candidates).get(random.nextInt(candidates.size()));
            catchUp(leader != null && preferLeader ? leader : randomPeer, effects);
        }
    }
}
