package coterie.node.messages;

import coterie.cluster.message.Message;
import coterie.cluster.message.NodeMessage.ClockMessage;
import coterie.cluster.message.NodeMessage.HealthMessage;
import coterie.cluster.status.Health;
import coterie.cluster.status.SlowRequest;
import coterie.features.feed.FeedPeerRequest;
import coterie.replication.repair.AcceptLoss;
import coterie.replication.repair.IsCopied;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.property.Gen;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangePosition;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.StampScan;
import coterie.storage.version.CausalContext;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;

/** Generates random messages about feeds, losses, changes of n, clocks and health. */
final class NodeExamples {

    private static final Key KEY = Key.of("b", new byte[] {'k'});
    private static final ChangeFilter FILTER = new ChangeFilter("b", false, new byte[] {1}, 0, 8);
    private static final ChangePosition POSITION = new ChangePosition(-7, 300);

    private NodeExamples() {}

    static Message message(long id, Epoch epoch, SplittableGenerator random) {
        PartitionId partition = PartitionId.of(random.nextInt(4_096));
        int shardCount = random.nextInt(1, 257);
        long millis = random.nextLong(1, 1L << 42);
        return switch (random.nextInt(8)) {
            case 0 -> new IsCopied(id, epoch, partition, "b", random.nextLong());
            case 1 -> new IsCopied.Copied(id, epoch, shardCount, random.nextBoolean());
            case 2 -> new AcceptLoss(id, epoch, partition, "b");
            case 3 ->
                    new AcceptLoss.LossAccepted(
                            id,
                            epoch,
                            shardCount,
                            random.nextBoolean(),
                            random.nextBoolean(),
                            random.nextBoolean());
            case 4 -> new ClockMessage.ReadClock(epoch, id);
            case 5 -> new ClockMessage.ClockReading(epoch, id, millis, millis + 1, millis + 2);
            case 6 ->
                    new HealthMessage.HealthReport(
                            epoch,
                            Gen.oneOf(List.of(Health.HEALTHY, Health.DISK_FULL, Health.CUT_OFF))
                                    .generate(random),
                            random.nextInt(Integer.MAX_VALUE));
            default ->
                    random.nextBoolean()
                            ? new HealthMessage.StopAcknowledged(epoch)
                            : new HealthMessage.SlowRequestReport(
                                    epoch, new SlowRequest("c", "b", millis, random.nextBoolean()));
        };
    }

    static Message feed(long id, Epoch epoch, SplittableGenerator random) {
        int shard = random.nextInt(256);
        int waitMillis = random.nextInt(60_000);
        Stamp stamp = new Stamp(1, random.nextLong(), random.nextLong());
        var changes =
                new FeedPeerRequest.Changes(
                        id, epoch, shard, new ChangeScan(FILTER, 5, POSITION, 9));
        var entry = new ChangeScan.Entry(301, KEY, stamp, CausalContext.EMPTY);
        var page =
                new ChangeScan.Result(
                        POSITION, List.of(entry), 302, random.nextBoolean(), random.nextBoolean());
        return switch (random.nextInt(6)) {
            case 0 -> changes;
            case 1 -> new FeedPeerRequest.AwaitChanges(changes, waitMillis);
            case 2 ->
                    new FeedPeerRequest.Stamps(
                            id,
                            epoch,
                            shard,
                            new StampScan(random.nextBoolean(), POSITION, List.of(KEY)));
            case 3 ->
                    new FeedPeerRequest.Watch(
                            id, epoch, KEY, random.nextBoolean(), stamp, waitMillis);
            case 4 -> new FeedPeerRequest.StampsReply(id, epoch, List.of(stamp));
            default ->
                    new FeedPeerRequest.ChangePage(
                            id, epoch, shard + 1, random.nextBoolean(), page);
        };
    }
}
