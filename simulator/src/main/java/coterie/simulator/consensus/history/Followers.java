package coterie.simulator.consensus.history;

import coterie.consensus.LogNotification;
import coterie.consensus.Voters;
import coterie.consensus.member.EffectsBuilder;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.VoterContext;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A leader's view of the nodes that replicate its history during one term. The leader is one of
 * them: it writes to its disk in parallel with the others, and its own copy counts only once it is
 * durable.
 */
public final class Followers {
    private final VoterContext context;
    private final Journal journal;
    private final long term;
    private final long electedNanos;
    private final SortedMap<NodeId, FollowerProgress> progressByNode = new TreeMap<>();
    private final SortedMap<NodeId, Long> futureVoterAddedAtNanos = new TreeMap<>();
    private long confirmedNanos;
    private long confirmationRequestedNanos;
    private boolean isConfirmationRequested = true;
    private boolean hasCommittedInTerm;

    public Followers(VoterContext context, Journal journal, long term, EffectsBuilder effects) {
        this.context = context;
        this.journal = journal;
        this.term = term;
        electedNanos = effects.nowNanos();
        confirmedNanos = electedNanos;
        confirmationRequestedNanos = electedNanos;
        effects.recordEvent(LogEvent.ELECTED);
        context.learner().announceLeadership(effects);
    }

    /**
     * Returns the progress of the voters, the leader, and the nodes that are about to become
     * voters.
     */
    public SortedMap<NodeId, FollowerProgress> progressByNode(EffectsBuilder effects) {
        futureVoterAddedAtNanos.values().removeIf(addedNanos -> hasTimedOut(addedNanos, effects));
        SortedSet<NodeId> nodes = new TreeSet<>(futureVoterAddedAtNanos.keySet());
        nodes.addAll(journal.voters().incarnations().keySet());
        nodes.add(context.self());
        progressByNode.keySet().retainAll(nodes);
        nodes.forEach(node ->
                progressByNode.computeIfAbsent(
                        node,
                        _ ->
                                new FollowerProgress(
                                        effects.nowNanos()
                                                - context.settings().electionTimeoutNanos())));
        return progressByNode;
    }

    /**
     * Replicates the history to a future voter for a while, so that it catches up before it votes.
     */
    void addFutureVoter(NodeId node, EffectsBuilder effects) {
        futureVoterAddedAtNanos.put(node, effects.nowNanos());
    }

    private boolean hasTimedOut(long nanos, EffectsBuilder effects) {
        return effects.nowNanos() - nanos >= context.settings().electionTimeoutNanos();
    }

    /**
     * Records a response in this term. Returns the sender's progress, or null if the response must
     * be ignored.
     */
    public @Nullable FollowerProgress recordResponse(
            NodeId node, DiskIdentity diskIdentity, long sentNanos, EffectsBuilder effects) {
        FollowerProgress follower = progressByNode(effects).get(node);
        return follower != null && follower.recordResponse(diskIdentity, sentNanos)
                ? follower
                : null;
    }

    /**
     * The disk identity that the node reported recently, or null if it is unresponsive or has not
     * matched any item yet.
     */
    @Nullable DiskIdentity activeDiskIdentity(NodeId node, EffectsBuilder effects) {
        FollowerProgress follower = progressByNode.get(node);
        return follower == null
                        || follower.lastMatched() == null
                        || hasTimedOut(follower.lastAckedSendNanos(), effects)
                ? null
                : follower.diskIdentity();
    }

    /**
     * Heartbeats also detect lost messages, so a follower that is behind gets them at the retry
     * interval.
     */
    public boolean isHeartbeatDue(FollowerProgress follower, EffectsBuilder effects) {
        long intervalNanos =
                journal.last().equals(follower.lastMatched())
                        ? context.settings().heartbeatNanos()
                        : context.settings().retryNanos();
        return effects.nowNanos() - follower.lastRequestNanos() >= intervalNanos
                || follower.lastRequestNanos() - confirmationRequestedNanos < 0;
    }

    /** The last item that a majority has on disk, or null. */
    public @Nullable ItemId lastReplicatedByMajority() {
        return reachedByMajority(FollowerProgress::lastMatched);
    }

    private <T extends Comparable<T>> @Nullable T reachedByMajority(
            Function<FollowerProgress, @Nullable T> metric) {
        Voters voters = journal.voters();
        List<T> values = new ArrayList<>();
        progressByNode.forEach((node, follower) -> {
            T value = metric.apply(follower);
            if (value != null && follower.isAdmittedVoter(node, voters)) {
                values.add(value);
            }
        });
        values.sort(Comparator.reverseOrder());
        return values.size() < voters.majority() ? null : values.get(voters.majority() - 1);
    }

    /**
     * Commits, and informs the members that are not followers. The first commit of a term also
     * commits all items inherited from earlier leaders.
     */
    public void commit(ItemId upTo, EffectsBuilder effects) {
        hasCommittedInTerm = true;
        if (journal.committed().isBefore(upTo)) {
            SortedSet<NodeId> learners = context.learner().peers();
            List<Inform> decisions = journal.commit(upTo, effects);
            learners.addAll(context.learner().peers());
            learners.removeAll(progressByNode(effects).keySet());
            decisions.forEach(decision -> effects.send(learners, decision));
        }
    }

    public boolean hasCommittedInTerm() {
        return hasCommittedInTerm;
    }

    long electedNanos() {
        return electedNanos;
    }

    /** Makes a heartbeat due for every follower. */
    public void requestConfirmation(EffectsBuilder effects) {
        confirmationRequestedNanos = effects.nowNanos();
        isConfirmationRequested = true;
    }

    /**
     * Reports the latest time at which a majority followed this leader. Returns false if the leader
     * must step down.
     */
    public boolean confirmLeadership(EffectsBuilder effects) {
        Long advanceNanos =
                reachedByMajority(follower -> follower.lastAckedSendNanos() - confirmedNanos);
        if (advanceNanos != null && advanceNanos >= 0) {
            confirmedNanos += advanceNanos;
            boolean satisfiesRequest =
                    isConfirmationRequested && confirmedNanos - confirmationRequestedNanos >= 0;
            if (hasCommittedInTerm && (advanceNanos > 0 || satisfiesRequest)) {
                isConfirmationRequested &= !satisfiesRequest;
                effects.addNotification(
                        new LogNotification.LeadershipConfirmed(
                                term, context.log().nextSlot(), confirmedNanos));
            }
        }
        boolean isMajorityLost = hasTimedOut(confirmedNanos, effects);
        if (isMajorityLost) {
            effects.recordEvent(LogEvent.MAJORITY_LOST);
        }
        return !isMajorityLost && journal.canLead();
    }
}
