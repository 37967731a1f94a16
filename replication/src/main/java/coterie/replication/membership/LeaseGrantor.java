package coterie.replication.membership;

import coterie.consensus.LogNotification;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.RingReport;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Grants ring leases on the leader. It responds to a member's report after a majority of the voters
 * has confirmed its leadership since the report arrived.
 *
 * <p>A lease is granted only to a member at the newest epoch that the leader then knows, which
 * covers every epoch chosen before the report arrived. So once every member has reached an epoch or
 * lost its lease, no member at an older epoch gets a lease again, and the condition stays true.
 */
final class LeaseGrantor {

    private final LeaseTerm term;
    private final PendingReplicaCounts toMake;
    private final SortedMap<NodeId, Question> waiting = new TreeMap<>();
    private final SortedMap<NodeId, Question> later = new TreeMap<>();
    private final SortedMap<NodeId, TransferStatus> transfers = new TreeMap<>();
    private final ClockSurvey steadyClocks = new ClockSurvey();
    private final ClockSurvey wallClocks = new ClockSurvey();
    private long termOfLeading;
    private LeaseTable book;
    private Epoch allHaveCome = Epoch.FIRST;

    private record Question(RingReport report, long heardAtNanos) {}

    /** A response and its recipient. */
    record Answer(NodeId to, LeaseGrant grant) {}

    LeaseGrantor(LeaseTerm term, long nowNanos, PendingReplicaCounts toMake) {
        this.term = term;
        this.toMake = toMake;
        this.book = new LeaseTable(term, nowNanos);
    }

    /** A member reports. One request of each waits, and the newest of those that come meanwhile. */
    void heard(NodeId member, RingReport report, long nowNanos) {
        steadyClocks.heard(member, report.steadyMillis(), nowNanos);
        wallClocks.heard(member, report.wallMillis(), nowNanos);
        Question request = new Question(report, nowNanos);
        if (waiting.putIfAbsent(member, request) != null) {
            later.put(member, request);
        }
    }

    /**
     * This node leads, and goes by all that was chosen before the notice's time.
     *
     * @param membership what it goes by
     * @param knownSinceNanos since when it goes by its epoch
     * @return what is to be sent
     */
    List<Answer> confirmed(
            LogNotification.LeadershipConfirmed notice,
            Membership membership,
            long knownSinceNanos,
            long nowNanos) {
        if (notice.term() != termOfLeading) {
            termOfLeading = notice.term();
            book = new LeaseTable(term, nowNanos);
            allHaveCome = Epoch.FIRST;
            transfers.clear();
        }
        Set<NodeId> members = membership.states().keySet();
        waiting.keySet().retainAll(members);
        later.keySet().retainAll(members);
        transfers.keySet().retainAll(members);
        book.retain(members, notice.sinceNanos());
        SortedMap<NodeId, Question> due = takeHeardUntil(notice.sinceNanos());
        due.forEach((member, request) -> note(member, request, membership.epoch()));
        if (mayPass(membership, notice.sinceNanos(), knownSinceNanos)) {
            allHaveCome = membership.epoch();
        }
        if (due.isEmpty()) {
            return List.of();
        }
        TransferStatus together = together(membership);
        long clusterMillis =
                steadyClocks.clusterMillis(membership.states(), term.nanos(), nowNanos);
        long majorityMillis = wallClocks.clusterMillis(membership.states(), term.nanos(), nowNanos);
        List<Answer> answers = new ArrayList<>();
        due.forEach((member, request) -> {
            boolean given = hasCome(request, membership.epoch());
            long number = request.report().number();
            answers.add(
                    new Answer(
                            member,
                            new LeaseGrant(
                                    number,
                                    given,
                                    allHaveCome,
                                    notice.next(),
                                    together,
                                    clusterMillis,
                                    majorityMillis)));
        });
        return answers;
    }

    private SortedMap<NodeId, Question> takeHeardUntil(long nanos) {
        SortedMap<NodeId, Question> due = new TreeMap<>();
        waiting.forEach((member, request) -> {
            if (nanos - request.heardAtNanos() >= 0) {
                due.put(member, request);
            }
        });
        for (NodeId member : due.keySet()) {
            waiting.remove(member);
            Question next = later.remove(member);
            if (next != null) {
                waiting.put(member, next);
            }
        }
        return due;
    }

    /** Noted before it is given. */
    private void note(NodeId member, Question request, Epoch newest) {
        transfers.put(member, request.report().transfers());
        if (hasCome(request, newest)) {
            book.asked(member, request.report().epoch(), request.heardAtNanos());
        }
    }

    private static boolean hasCome(Question request, Epoch newest) {
        return request.report().epoch().compareTo(newest) >= 0;
    }

    /**
     * Whether everybody has come to the newest epoch, or has surely no lease any more.
     *
     * <p>Judged as of the time until which this node is known to have led, and for an epoch that it
     * knew then: a later leader may have given leases since, but none to a member that is behind
     * that epoch. And not before a whole term of leading: whom others gave leases is not known.
     */
    boolean mayPass(Membership membership, long ledUntilNanos, long knownSinceNanos) {
        return ledUntilNanos - knownSinceNanos >= 0
                && book.isPastOver(ledUntilNanos)
                && book.mayPass(membership.states().keySet(), membership.epoch(), ledUntilNanos);
    }

    /** How far each member is, as it has told last. */
    SortedMap<NodeId, TransferStatus> transfers() {
        return transfers;
    }

    /** Whoever has not told yet at this epoch counts as having made nothing. */
    private TransferStatus together(Membership membership) {
        Epoch epoch = membership.epoch();
        SortedMap<NodeId, Integer> silent = new TreeMap<>(toMake.at(membership));
        TransferStatus sum = TransferStatus.idle(epoch);
        for (Map.Entry<NodeId, TransferStatus> told : transfers.entrySet()) {
            if (told.getValue().epoch().equals(epoch)) {
                silent.remove(told.getKey());
                sum = sum.plus(told.getValue(), LeaseGrant.MAX_RUNNING);
            }
        }
        return sum.plusFetches(silent.values().stream().mapToInt(Integer::intValue).sum());
    }
}
