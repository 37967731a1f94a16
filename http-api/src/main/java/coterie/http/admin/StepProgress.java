package coterie.http.admin;

import coterie.http.document.ChangeDocument;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.Step;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The known progress of one step of a ring change. It never decreases, although a new leader counts
 * no copies as finished until the members have reported to it.
 *
 * @param epoch the epoch of the step
 * @param copiesTotal the replicas that the change creates, all in its first step
 * @param copiesLeft how many of them are not known to be finished
 * @param needs the members without which the step cannot finish
 * @param first the first progress report, from which the rate is computed
 * @param told the latest progress report, or null before the first
 */
record StepProgress(
        Epoch epoch,
        int copiesTotal,
        int copiesLeft,
        SortedMap<NodeId, Need> needs,
        @Nullable First first,
        @Nullable TransferStatus told) {

    /** The number of remaining copies at one point in time. */
    record First(int copiesLeft, long nanos) {}

    /** The reason why a step depends on a member. */
    enum Need {
        /** It has replicas to make. */
        COPY,
        /** Others compare with it the replicas that they make. */
        COMPARE,
        /** It goes, once it has handed over what it holds. */
        HAND_OVER
    }

    /** Of a step of which nobody has told yet. Both rings are walked. */
    static StepProgress begun(Membership membership, PendingRingChange inProgress) {
        List<IncomingReplica> arrivals =
                IncomingReplica.between(membership.ring(), inProgress.next());
        boolean copies = inProgress.step() == Step.BEGIN && !inProgress.isCancelled();
        return new StepProgress(
                membership.epoch(),
                arrivals.size(),
                copies ? arrivals.size() : 0,
                Collections.unmodifiableSortedMap(needs(membership, inProgress, arrivals)),
                null,
                null);
    }

    private static SortedMap<NodeId, Need> needs(
            Membership membership, PendingRingChange inProgress, List<IncomingReplica> arrivals) {
        SortedMap<NodeId, Need> needs = new TreeMap<>();
        if (inProgress.isCancelled()) {
            return needs;
        }
        List<NodeId> departing = inProgress.change().departing();
        boolean isGivenUp = inProgress.change().givesUpDeparting();
        switch (inProgress.step()) {
            case BEGIN -> {
                for (IncomingReplica arrival : arrivals) {
                    arrival.sources(membership.ring())
                            .forEach(source -> needs.putIfAbsent(source, Need.COMPARE));
                    needs.put(arrival.node(), Need.COPY);
                }
                if (isGivenUp) {
                    needs.keySet().removeAll(departing);
                }
            }
            case SWITCH -> {
                if (!isGivenUp) {
                    departing.forEach(member -> needs.put(member, Need.HAND_OVER));
                }
            }
        }
        return needs;
    }

    /** With what the one that leads has told of this step. */
    StepProgress with(TransferStatus now, long nanos) {
        TransferStatus before = told == null ? now : told;
        return new StepProgress(
                epoch,
                copiesTotal,
                Math.min(copiesLeft, now.fetchesLeft()),
                needs,
                first == null ? new First(now.fetchesLeft(), nanos) : first,
                new TransferStatus(
                        epoch,
                        now.fetchesLeft(),
                        now.handoversLeft(),
                        now.dropsLeft(),
                        Math.max(before.keysDone(), now.keysDone()),
                        Math.max(before.bytesDone(), now.bytesDone()),
                        now.running()));
    }

    /** Those without whom the step cannot end; nobody once all replicas are made. */
    SortedMap<NodeId, Need> waitsFor() {
        boolean isMade = told != null && copiesLeft == 0;
        return isMade && !needs.containsValue(Need.HAND_OVER)
                ? Collections.emptySortedMap()
                : needs;
    }

    /** For operators; null while nobody has told. */
    ChangeDocument.@Nullable Progress document(long nowNanos) {
        if (told == null) {
            return null;
        }
        return new ChangeDocument.Progress(
                copiesTotal,
                copiesLeft,
                told.handoversLeft(),
                told.keysDone(),
                told.bytesDone(),
                secondsLeft(nowNanos));
    }

    /** As if the rest went as fast as what was done since somebody first told, if any was. */
    private @Nullable Long secondsLeft(long nowNanos) {
        if (copiesLeft == 0) {
            return 0L;
        }
        int done = first == null ? 0 : first.copiesLeft() - copiesLeft;
        return first == null || done <= 0
                ? null
                : TimeUnit.NANOSECONDS.toSeconds(
                        (long) ((double) (nowNanos - first.nanos()) / done * copiesLeft));
    }
}
