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
    private final VoterContext seat;
    private final Journal journal;
    private final long term;
    private final long electedNanos;
    private final SortedMap<NodeId, FollowerProgress> all = new TreeMap<>();
    private final SortedMap<NodeId, Long> invited = new TreeMap<>();
    private long confirmedNanos;
    private long wantedNanos;
    private boolean isWanted = true;
    private boolean isEstablished;

    public Followers(VoterContext seat, Journal journal, long term, EffectsBuilder turn) {
        this.seat = seat;
        this.journal = journal;
        this.term = term;
        electedNanos = turn.nowNanos();
        confirmedNanos = electedNanos;
        wantedNanos = electedNanos;
        turn.mark(LogEvent.ELECTED);
        seat.learner().announceLead(turn);
    }

    /** The voters, the leader, and those about to vote. */
    public SortedMap<NodeId, FollowerProgress> all(EffectsBuilder turn) {
        invited.values().removeIf(since -> isLongAgo(since, turn));
        SortedSet<NodeId> wanted = new TreeSet<>(invited.keySet());
        wanted.addAll(journal.voters().incarnations().keySet());
        wanted.add(seat.self());
        all.keySet().retainAll(wanted);
        wanted.forEach(node ->
                all.computeIfAbsent(
                        node,
                        _ ->
                                new FollowerProgress(
                                        turn.nowNanos() - seat.settings().silenceNanos())));
        return all;
    }

    /** The node is sent the history for a while, so that it has caught up before it votes. */
    void invite(NodeId node, EffectsBuilder turn) {
        invited.put(node, turn.nowNanos());
    }

    private boolean isLongAgo(long nanos, EffectsBuilder turn) {
        return turn.nowNanos() - nanos >= seat.settings().silenceNanos();
    }

    /** Takes an answer of this term; null where it counts for nothing. */
    public @Nullable FollowerProgress heard(
            NodeId node, DiskIdentity signature, long sentNanos, EffectsBuilder turn) {
        FollowerProgress follower = all(turn).get(node);
        return follower != null && follower.heard(signature, sentNanos) ? follower : null;
    }

    /**
     * How the node has signed of late; null where it is silent, or has no part of the history yet.
     */
    @Nullable DiskIdentity signatureOf(NodeId node, EffectsBuilder turn) {
        FollowerProgress follower = all.get(node);
        return follower == null
                        || follower.matched() == null
                        || isLongAgo(follower.echoedNanos(), turn)
                ? null
                : follower.signature();
    }

    /** Whether it is time for a heartbeat, which also finds out what was lost. */
    public boolean isDue(FollowerProgress follower, EffectsBuilder turn) {
        long pause =
                journal.last().equals(follower.matched())
                        ? seat.settings().heartbeatNanos()
                        : seat.settings().retryNanos();
        return turn.nowNanos() - follower.askedNanos() >= pause
                || follower.askedNanos() - wantedNanos < 0;
    }

    /** The last item that a majority has on disk, or null. */
    public @Nullable ItemId replicated() {
        return reachedByMajority(FollowerProgress::matched);
    }

    private <T extends Comparable<T>> @Nullable T reachedByMajority(
            Function<FollowerProgress, @Nullable T> figure) {
        Voters voters = journal.voters();
        List<T> figures = new ArrayList<>();
        all.forEach((node, follower) -> {
            T one = figure.apply(follower);
            if (one != null && follower.counts(node, voters)) {
                figures.add(one);
            }
        });
        figures.sort(Comparator.reverseOrder());
        return figures.size() < voters.majority() ? null : figures.get(voters.majority() - 1);
    }

    /**
     * Commits, and informs the other members. The first commit of a term settles all that earlier
     * leaders left.
     */
    public void commit(ItemId upTo, EffectsBuilder turn) {
        isEstablished = true;
        if (journal.committed().isBefore(upTo)) {
            SortedSet<NodeId> others = seat.learner().audience();
            List<Inform> decisions = journal.commit(upTo, turn);
            others.addAll(seat.learner().audience());
            others.removeAll(all(turn).keySet());
            decisions.forEach(decision -> turn.send(others, decision));
        }
    }

    public boolean isEstablished() {
        return isEstablished;
    }

    long electedNanos() {
        return electedNanos;
    }

    /** Makes a heartbeat due for all. */
    public void wantConfirmation(EffectsBuilder turn) {
        wantedNanos = turn.nowNanos();
        isWanted = true;
    }

    /**
     * Tells since when a majority has followed this leader, and returns whether it is to go on
     * leading.
     */
    public boolean confirm(EffectsBuilder turn) {
        Long later = reachedByMajority(follower -> follower.echoedNanos() - confirmedNanos);
        if (later != null && later >= 0) {
            confirmedNanos += later;
            boolean isAnswered = isWanted && confirmedNanos - wantedNanos >= 0;
            if (isEstablished && (later > 0 || isAnswered)) {
                isWanted &= !isAnswered;
                turn.tell(
                        new LogNotification.LeadershipConfirmed(
                                term, seat.log().next(), confirmedNanos));
            }
        }
        boolean isLost = isLongAgo(confirmedNanos, turn);
        if (isLost) {
            turn.mark(LogEvent.MAJORITY_LOST);
        }
        return !isLost && journal.mayLead();
    }
}
