package coterie.http;

import coterie.cluster.status.LagReport;
import coterie.cluster.status.Losses;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.node.safety.MemberSafety;
import coterie.node.status.NodeSnapshot;
import coterie.node.status.RepairService;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.repair.PeerRepairStatus;
import coterie.replication.repair.ScrubStatus;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintBacklog;
import coterie.storage.StorageStatistics;
import coterie.storage.row.PendingRepair;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The node n1, whose hints and pending repairs a test sets. */
public final class FakeRepairService implements RepairService {

    public volatile List<ReadCheckCount> readChecks = List.of();
    public static final long NOW_MILLIS = 1_795_255_200_123L;

    public volatile List<HintBacklog> hints = List.of();
    public volatile ScrubStatus scrub = ScrubStatus.NONE;
    public volatile LagReport lag = new LagReport(List.of(), 0, List.of());
    volatile AntiEntropyStatus round = new AntiEntropyStatus(6, false, 2, 2, 3, 1);
    public volatile List<PeerRepairStatus> sessions = List.of();

    /** Whether each partition's trees are trusted. The writer of any other never responds. */
    public volatile Map<Integer, Boolean> trees = Map.of();

    public final SortedSet<PendingRepair> pendingRepairs = new TreeSet<>();

    private final Supplier<StorageStatistics> storage;

    FakeRepairService(Supplier<StorageStatistics> storage) {
        this.storage = storage;
    }

    public void setHints(String target, long hints, long bytes, long ageMillis) {
        this.hints =
                List.of(new HintBacklog(new NodeId(target), hints, bytes, NOW_MILLIS - ageMillis));
    }

    @Override
    public void snapshot(Consumer<NodeSnapshot> listener) {
        NodeSnapshot snapshot =
                new NodeSnapshot(
                        NOW_MILLIS,
                        List.of(storage.get()),
                        sessions,
                        lag,
                        Map.of(),
                        hints,
                        MemberSafety.unverifiedBy(new NodeId("n1"), pendingRepairs),
                        round,
                        scrub,
                        1 << 20);
        Thread.ofVirtual().start(() -> listener.accept(snapshot));
    }

    @Override
    public void checkTrees(PartitionId partition, Consumer<Boolean> listener) {
        if (trees.containsKey(partition.value())) {
            listener.accept(trees.get(partition.value()));
        }
    }

    @Override
    public AntiEntropyStatus antiEntropyStatus() {
        return round;
    }

    @Override
    public void startRound(IntConsumer listener) {
        round = new AntiEntropyStatus(round.round() + 1, true, 0, 2, 0, 0);
        int number = round.round();
        Thread.ofVirtual().start(() -> listener.accept(number));
    }

    @Override
    public void reportReadChecks(Consumer<ReadCheckReport> listener) {
        listener.accept(new ReadCheckReport(1, readChecks, List.of()));
    }

    @Override
    public ScrubStatus scrubStatus() {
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
