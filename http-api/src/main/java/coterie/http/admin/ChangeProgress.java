package coterie.http.admin;

import coterie.http.document.ChangeDocument;
import coterie.http.document.ClusterDocument;
import coterie.http.edge.Json;
import coterie.replication.membership.ClusterView;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.PendingRingChange;
import coterie.telemetry.Meters;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** Reports the progress of the current ring change, as a document and as metrics. Thread-safe. */
public final class ChangeProgress {

    private final ClusterView cluster;
    private final LongSupplier nanos;
    private @Nullable StepProgress latest;

    /**
     * @param nanos a clock that never goes back
     */
    public ChangeProgress(ClusterView cluster, LongSupplier nanos) {
        this.cluster = cluster;
        this.nanos = nanos;
    }

    /** A ring change in progress, and the known progress of its current step. */
    private record ActiveChange(
            Membership membership, PendingRingChange change, StepProgress step) {}

    /** What is in progress, how far it is, and for whom it waits; or null. */
    ChangeDocument.@Nullable InProgress change() {
        ActiveChange now = inProgress();
        if (now == null) {
            return null;
        }
        boolean isCancelled = now.change().isCancelled();
        return new ChangeDocument.InProgress(
                ChangeDocument.of(now.change().change()),
                RingPlan.step(now.membership()),
                isCancelled,
                isCancelled ? null : now.step().document(nanos.getAsLong()),
                waitsFor(now.step()));
    }

    /** As far as the one that leads has told; it does not go back within a step. */
    private synchronized @Nullable ActiveChange inProgress() {
        Membership membership = cluster.agreed().membership();
        PendingRingChange change = membership.undertaking();
        if (change == null) {
            return null;
        }
        StepProgress step = latest;
        if (step == null || !step.epoch().equals(membership.epoch())) {
            step = StepProgress.begun(membership, change);
        }
        TransferStatus told = cluster.progress();
        if (told != null && told.epoch().equals(membership.epoch())) {
            step = step.with(told, nanos.getAsLong());
        }
        latest = step;
        return new ActiveChange(membership, change, step);
    }

    /** Those without whom the step does not end, of whom this node hears nothing. */
    private List<ChangeDocument.Blocker> waitsFor(StepProgress step) {
        List<ChangeDocument.Blocker> silent = new ArrayList<>();
        step.waitsFor()
                .forEach((member, need) -> {
                    if (!member.equals(cluster.self()) && !cluster.isReachable(member)) {
                        String to = Json.label(need);
                        long seconds = TimeUnit.NANOSECONDS.toSeconds(cluster.silentNanos(member));
                        silent.add(new ChangeDocument.Blocker(member.value(), to, seconds));
                    }
                });
        return silent;
    }

    /** Something of the step that is in progress, or 0 where none is. */
    private int ofStep(ToIntFunction<StepProgress> number) {
        ActiveChange now = inProgress();
        return now == null ? 0 : number.applyAsInt(now.step());
    }

    private TransferStatus told() {
        TransferStatus told = cluster.progress();
        return told == null ? TransferStatus.idle(cluster.topology().epoch()) : told;
    }

    /** What is being copied now. */
    List<ClusterDocument.Transfer> transfers() {
        return told().running().stream().map(ChangeProgress::transfer).toList();
    }

    private static ClusterDocument.Transfer transfer(TransferStatus.Running running) {
        return new ClusterDocument.Transfer(
                running.partition().value(),
                running.from().value(),
                running.to().value(),
                running.keysSent(),
                running.keysTotal());
    }

    /** Shows it as metrics. */
    public void show(Meters meters) {
        meters.gauge(
                "coterie.epoch",
                "The epoch of the ring that this node uses",
                () -> cluster.topology().epoch().value());
        meters.gauge(
                "coterie.change.under.way",
                "1 while the ring changes",
                () -> cluster.agreed().membership().undertaking() == null ? 0 : 1);
        meters.gauge(
                "coterie.change.copies.left",
                "Replicas in the cluster that remain to be copied and verified",
                () -> ofStep(StepProgress::copiesLeft));
        meters.gauge(
                "coterie.change.waits.for",
                "Unreachable members that block the ring change",
                () -> ofStep(step -> waitsFor(step).size()));
        meters.gauge(
                "coterie.change.handovers.left",
                "Partitions that remain to be handed over",
                () -> told().handoversLeft());
        meters.gauge(
                "coterie.change.drops.left",
                "Partitions that former replicas have yet to delete",
                () -> told().dropsLeft());
        meters.gauge(
                "coterie.change.keys",
                "Keys copied since the change began",
                () -> told().keysDone());
        meters.gauge(
                "coterie.change.bytes",
                "Bytes copied since the change began",
                () -> told().bytesDone());
        meters.gauge(
                "coterie.transfers.running",
                "Partitions that are being copied now",
                () -> told().running().size());
        for (MemberState state : MemberState.values()) {
            meters.gauge(
                    "coterie.members",
                    "Members, by state",
                    () ->
                            Collections.frequency(
                                    cluster.agreed().membership().states().values(), state),
                    "state",
                    Json.label(state));
        }
    }
}
