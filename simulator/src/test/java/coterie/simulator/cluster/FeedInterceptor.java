package coterie.simulator.cluster;

import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.features.feed.FeedPeerRequest;
import coterie.node.Node;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangePosition;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.Page;
import coterie.storage.scan.PurgeLookup;
import coterie.storage.scan.RegisterRowScan;
import coterie.storage.scan.StampScan;
import coterie.storage.scan.TableScan;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.version.CausalContext;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Plants a {@link FeedFault}, and lets a test lose messages. */
final class FeedInterceptor implements Interceptor {
    /** Selects the messages to drop. */
    interface DropFilter {
        boolean test(NodeId from, NodeId to, Message message);
    }

    DropFilter dropFilter = (_, _, _) -> false;
    boolean hasFeed;
    int feedMessages;
    int registerScans;
    private final SimulatedCluster cluster;
    private final FeedFault fault;
    private final Set<String> coordinatedWrites = new TreeSet<>();
    private final Set<Key> writtenWithFeed = new TreeSet<>();

    FeedInterceptor(SimulatedCluster cluster, FeedFault fault) {
        this.cluster = cluster;
        this.fault = fault;
    }

    @Override
    public boolean isCheckedByTest(Key key) {
        return key.bucket().startsWith(ExpiryInterceptor.BUCKET_PREFIX);
    }

    @Override
    public @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        feedMessages += message instanceof FeedPeerRequest ? 1 : 0;
        boolean isLost = dropFilter.test(from, to, message);
        if (message instanceof FeedPeerRequest.ChangePage reply) {
            ChangePosition position = reply.page().from();
            if (isLost && fault == FeedFault.SKIPS_UNRESPONSIVE_SHARD) {
                return new FeedPeerRequest.ChangePage(
                        reply.id(),
                        reply.epoch(),
                        reply.shardCount(),
                        true,
                        new ChangeScan.Result(
                                position, List.of(), position.sequence(), true, true));
            }
            if (!isLost && fault == FeedFault.TRUSTS_INCOMPLETE_SHARD) {
                return new FeedPeerRequest.ChangePage(
                        reply.id(), reply.epoch(), reply.shardCount(), true, reply.page());
            }
        }
        if (fault == FeedFault.IGNORES_EPOCH_MISMATCH
                && message instanceof FeedPeerRequest.Changes request) {
            Node receiver = Objects.requireNonNull(cluster.machine(to).process()).node();
            return new FeedPeerRequest.Changes(
                    request.id(), receiver.adoptedEpoch(), request.shard(), request.scan());
        }
        if (fault == FeedFault.EMITS_UNREPLICATED_STATE
                && isLost
                && message instanceof WriteRequest.Replicate replicate) {
            // Fakes the acknowledgement of the read repair,
            // so that the event's state is on only one replica.
            Node sender = Objects.requireNonNull(cluster.machine(from).process()).node();
            sender.peerListener()
                    .onMessage(to, new PeerReply.Stored(replicate.id(), replicate.epoch()));
        }
        return isLost ? null : message;
    }

    @Override
    public CommitStep alterStep(NodeId node, CommitStep step) {
        if (step.update() instanceof CoordinatedWrite) {
            coordinatedWrites.add(node + " " + step.slot().key());
            if (hasFeed) {
                writtenWithFeed.add(step.slot().key());
            }
        }
        return step;
    }

    @Override
    @SuppressWarnings("unchecked") // each scan is replaced by one of its own type
    public <P> void scan(
            NodeId node, StorageEngine engine, TableScan<P> scan, Consumer<@Nullable P> listener) {
        registerScans += scan instanceof RegisterRowScan ? 1 : 0;
        switch (scan) {
            case ChangeScan changes ->
                    alterScanPosition(
                            engine,
                            changes,
                            alteredScan ->
                                    engine.scan(
                                            alteredScan,
                                            page ->
                                                    listener.accept(
                                                            page == null
                                                                    ? null
                                                                    : (P) altered(node, page))));
            case StampScan stamps ->
                    engine.scan(
                            stamps,
                            storedStamps ->
                                    listener.accept(
                                            storedStamps == null
                                                    ? null
                                                    : (P)
                                                            storedStamps.stream()
                                                                    .map(stamp ->
                                                                            fault
                                                                                            == FeedFault
                                                                                                    .NO_DEDUP
                                                                                    ? Stamp.NONE
                                                                                    : altered(
                                                                                            stamp))
                                                                    .toList()));
            case TombstoneScan tombstones when fault == FeedFault.EARLY_PURGE ->
                    engine.scan(
                            tombstones,
                            page -> listener.accept(page == null ? null : (P) backdated(page)));
            case PurgeLookup lookup when fault == FeedFault.EARLY_PURGE ->
                    engine.scan(
                            lookup,
                            entries ->
                                    listener.accept(
                                            entries == null ? null : (P) backdated(entries)));
            default -> engine.scan(scan, listener);
        }
    }

    private void alterScanPosition(
            StorageEngine engine, ChangeScan scan, Consumer<ChangeScan> onScan) {
        ChangePosition after = scan.after();
        if (after == null
                || (fault != FeedFault.TRUSTS_UNKNOWN_RUN
                        && fault != FeedFault.TRUSTS_POSITION_PAST_RUN_END)) {
            onScan.accept(scan);
            return;
        }
        engine.scan(
                scan,
                page ->
                        onScan.accept(
                                page == null
                                                || (page.from().sequence() == 0)
                                                        != (fault == FeedFault.TRUSTS_UNKNOWN_RUN)
                                        ? scan
                                        : new ChangeScan(
                                                scan.filter(),
                                                scan.feedId(),
                                                new ChangePosition(
                                                        page.from().runId(), after.sequence()),
                                                scan.maxRows())));
    }

    private ChangeScan.Result altered(NodeId node, ChangeScan.Result page) {
        List<ChangeScan.Entry> rows =
                page.entries().stream()
                        .filter(row ->
                                fault != FeedFault.INDEXES_ONLY_AT_COORDINATOR
                                        || coordinatedWrites.contains(node + " " + row.key()))
                        .filter(row ->
                                fault != FeedFault.NO_BACKFILL
                                        || writtenWithFeed.contains(row.key()))
                        .limit(fault == FeedFault.CURSOR_SKIPS_ROWS ? 1 : Long.MAX_VALUE)
                        .map(row ->
                                new ChangeScan.Entry(
                                        row.position(),
                                        row.key(),
                                        altered(row.stamp()),
                                        fault == FeedFault.IGNORES_CHANGE_CONTEXT
                                                ? CausalContext.EMPTY
                                                : row.context()))
                        .toList();
        return new ChangeScan.Result(
                page.from(), rows, page.to(), page.isAtEnd(), page.isIndexComplete());
    }

    private Stamp altered(Stamp stamp) {
        return switch (stamp.equals(Stamp.NONE) ? FeedFault.NONE : fault) {
            case DEDUPS_BY_KEY_ONLY -> new Stamp(0, 0, 1);
            case READS_UNSETTLED_BALLOT -> new Stamp(-stamp.high(), stamp.middle(), stamp.low());
            default -> stamp;
        };
    }

    private static Page<TombstoneScan.Entry, Key> backdated(Page<TombstoneScan.Entry, Key> page) {
        return new Page<>(
                page.entries().stream().map(FeedInterceptor::backdated).toList(),
                page.resumeAfter());
    }

    private static List<PurgeLookup.Entry> backdated(List<PurgeLookup.Entry> entries) {
        return entries.stream()
                .map(entry ->
                        new PurgeLookup.Entry(
                                backdated(entry.indexed()), entry.purge(), entry.replicaCount()))
                .toList();
    }

    private static TombstoneScan.Entry backdated(TombstoneScan.Entry row) {
        return new TombstoneScan.Entry(
                row.key(), row.commit(), row.storedAtMillis() - 3_600_000, row.prunableEntries());
    }
}
