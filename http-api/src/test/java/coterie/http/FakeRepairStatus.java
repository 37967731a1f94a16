package coterie.http;

import coterie.cluster.status.LagReport;
import coterie.cluster.status.Losses;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.http.admin.RepairStatus;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.NodeId;
import coterie.storage.HintBacklog;
import coterie.storage.row.PendingRepair;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A repair status whose hints and pending repairs a test sets. */
public final class FakeRepairStatus implements RepairStatus {

    public volatile List<ReadCheckCount> readChecks = List.of();
    public static final long NOW_MILLIS = 1_795_255_200_123L;

    public volatile List<HintBacklog> hints = List.of();
    public volatile ScrubStatus scrub = ScrubStatus.NONE;
    public volatile LagReport lag = new LagReport(List.of(), 0, List.of());
    volatile AntiEntropyStatus round = new AntiEntropyStatus(6, false, 2, 2, 3, 1);
    public volatile RepairState repairState = new RepairState(List.of(), 0, 0);
    public final SortedSet<PendingRepair> pendingRepairs = new TreeSet<>();

    public void setHints(String target, long hints, long bytes, long ageMillis) {
        this.hints =
                List.of(new HintBacklog(new NodeId(target), hints, bytes, NOW_MILLIS - ageMillis));
    }

    @Override
    public List<HintBacklog> hints() {
        return hints;
    }

    @Override
    public SortedSet<PendingRepair> pendingRepairs() {
        return pendingRepairs;
    }

    @Override
    public long wallMillis() {
        return NOW_MILLIS;
    }

    @Override
    public AntiEntropyStatus antiEntropy() {
        return round;
    }

    @Override
    public void startRound(IntConsumer listener) {
        round = new AntiEntropyStatus(round.round() + 1, true, 0, 2, 0, 0);
        int number = round.round();
        Thread.ofVirtual().start(() -> listener.accept(number));
    }

    @Override
    public long backgroundBytesPerSecond() {
        return 1 << 20;
    }

    @Override
    public void collectRepairState(Consumer<RepairState> listener) {
        RepairState snapshot = repairState;
        Thread.ofVirtual().start(() -> listener.accept(snapshot));
    }

    @Override
    public void reportUncopied(Consumer<Map<String, Set<Integer>>> listener) {
        listener.accept(Map.of());
    }

    @Override
    public void reportReadChecks(Consumer<ReadCheckReport> listener) {
        listener.accept(new ReadCheckReport(1, readChecks, List.of()));
    }

    @Override
    public void reportLag(Consumer<LagReport> listener) {
        listener.accept(lag);
    }

    @Override
    public ScrubStatus scrub() {
        return scrub;
    }

    @Override
    public void startScrub(Runnable onStarted) {
        scrub = new ScrubStatus(true, 0, 0, 0, 0, 0, true, Losses.NONE);
        Thread.ofVirtual().start(onStarted);
    }

    /** Replaces the result that follows from the scrub's status. */
    public volatile @Nullable Supplier<LossAcceptance.Result> acceptance;

    @Override
    public void acceptLosses(long timeoutNanos, Consumer<LossAcceptance.Result> listener) {
        boolean hadLoss = scrub.lost().count() > 0;
        scrub = ScrubStatus.NONE;
        listener.accept(
                acceptance != null
                        ? acceptance.get()
                        : hadLoss ? LossAcceptance.Result.ACCEPTED : LossAcceptance.Result.NO_LOSS);
    }
}
