package coterie.simulator.cluster;

import coterie.replication.Node;
import coterie.replication.transport.message.FeedPeerRequest;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.WriteRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.CellScan;
import coterie.storage.ChangePosition;
import coterie.storage.ChangeScan;
import coterie.storage.CommitStep;
import coterie.storage.CoordinatedWrite;
import coterie.storage.Page;
import coterie.storage.Stamp;
import coterie.storage.StampScan;
import coterie.storage.StorageEngine;
import coterie.storage.TableScan;
import coterie.storage.TombstoneScan;
import coterie.storage.version.CausalContext;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Plants a {@link FeedFault}, and lets a test lose messages. */
final class FeedInterceptor implements Interceptor {
    /** Which messages are lost. */
    interface Loss {
        boolean test(NodeId from, NodeId to, Message message);
    }

    Loss loses = (_, _, _) -> false;
    boolean hasFeed;
    int feedMessages;
    int cellScans;
    private final SimulatedCluster cluster;
    private final FeedFault fault;
    private final Set<String> coordinated = new TreeSet<>();
    private final Set<Key> writtenWithFeed = new TreeSet<>();

    FeedInterceptor(SimulatedCluster cluster, FeedFault fault) {
        this.cluster = cluster;
        this.fault = fault;
    }

    @Override
    public boolean owns(Key key) {
        return key.bucket().startsWith(ExpiryInterceptor.PREFIX);
    }

    @Override
    public @Nullable Message outgoing(NodeId from, NodeId to, Message message) {
        feedMessages += message instanceof FeedPeerRequest ? 1 : 0;
        boolean isLost = loses.test(from, to, message);
        if (message instanceof PeerReply.ChangePage reply) {
            ChangePosition at = reply.page().from();
            if (isLost && fault == FeedFault.IGNORES_SILENT) {
                return new PeerReply.ChangePage(
                        reply.id(),
                        reply.epoch(),
                        reply.shards(),
                        true,
                        new ChangeScan.Result(at, List.of(), at.number(), true, true));
            }
            if (!isLost && fault == FeedFault.TRUSTS_INCOMPLETE) {
                return new PeerReply.ChangePage(
                        reply.id(), reply.epoch(), reply.shards(), true, reply.page());
            }
        }
        if (fault == FeedFault.ANY_EPOCH && message instanceof FeedPeerRequest.Changes asked) {
            Node receiver = Objects.requireNonNull(cluster.machine(to).process()).node();
            return new FeedPeerRequest.Changes(
                    asked.id(), receiver.adopted(), asked.shard(), asked.scan());
        }
        if (fault == FeedFault.REPLICA_STATE
                && isLost
                && message instanceof WriteRequest.Replicate copy) {
            // The read takes its write-back for done, so the event rests on one replica.
            Node sender = Objects.requireNonNull(cluster.machine(from).process()).node();
            sender.peerListener().received(to, new PeerReply.Stored(copy.id(), copy.epoch()));
        }
        return isLost ? null : message;
    }

    @Override
    public CommitStep step(NodeId node, CommitStep step) {
        if (step.update() instanceof CoordinatedWrite) {
            coordinated.add(node + " " + step.slot().key());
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
        cellScans += scan instanceof CellScan ? 1 : 0;
        switch (scan) {
            case ChangeScan changes ->
                    inRun(
                            engine,
                            changes,
                            wanted ->
                                    engine.scan(
                                            wanted,
                                            page ->
                                                    listener.accept(
                                                            page == null
                                                                    ? null
                                                                    : (P) altered(node, page))));
            case StampScan stamps ->
                    engine.scan(
                            stamps,
                            found ->
                                    listener.accept(
                                            found == null
                                                    ? null
                                                    : (P)
                                                            found.stream()
                                                                    .map(one ->
                                                                            fault
                                                                                            == FeedFault
                                                                                                    .NO_DEDUP
                                                                                    ? Stamp.NONE
                                                                                    : altered(one))
                                                                    .toList()));
            case TombstoneScan tombstones when fault == FeedFault.EARLY_COLLECTION ->
                    engine.scan(
                            tombstones,
                            page -> listener.accept(page == null ? null : (P) aged(page)));
            default -> engine.scan(scan, listener);
        }
    }

    private void inRun(StorageEngine engine, ChangeScan scan, Consumer<ChangeScan> next) {
        ChangePosition after = scan.after();
        if (after == null || (fault != FeedFault.NO_RUNS && fault != FeedFault.PAST_RUN_END)) {
            next.accept(scan);
            return;
        }
        engine.scan(
                scan,
                page ->
                        next.accept(
                                page == null
                                                || (page.from().number() == 0)
                                                        != (fault == FeedFault.NO_RUNS)
                                        ? scan
                                        : new ChangeScan(
                                                scan.filter(),
                                                scan.feedId(),
                                                new ChangePosition(
                                                        page.from().run(), after.number()),
                                                scan.maxRows())));
    }

    private ChangeScan.Result altered(NodeId node, ChangeScan.Result page) {
        List<ChangeScan.Entry> rows =
                page.entries().stream()
                        .filter(row ->
                                fault != FeedFault.WRITES_ONLY
                                        || coordinated.contains(node + " " + row.key()))
                        .filter(row ->
                                fault != FeedFault.NO_BACKFILL
                                        || writtenWithFeed.contains(row.key()))
                        .limit(fault == FeedFault.CURSOR_FIRST ? 1 : Long.MAX_VALUE)
                        .map(row ->
                                new ChangeScan.Entry(
                                        row.position(),
                                        row.key(),
                                        altered(row.stamp()),
                                        fault == FeedFault.NO_CONTEXT
                                                ? CausalContext.EMPTY
                                                : row.context()))
                        .toList();
        return new ChangeScan.Result(
                page.from(), rows, page.to(), page.isAtEnd(), page.isIndexed());
    }

    private Stamp altered(Stamp stamp) {
        return switch (stamp.equals(Stamp.NONE) ? FeedFault.NONE : fault) {
            case ANY_STAMP -> new Stamp(0, 0, 1);
            case UNSETTLED -> new Stamp(-stamp.high(), stamp.middle(), stamp.low());
            default -> stamp;
        };
    }

    private static Page<TombstoneScan.Entry, Key> aged(Page<TombstoneScan.Entry, Key> page) {
        return new Page<>(
                page.entries().stream()
                        .map(one ->
                                new TombstoneScan.Entry(
                                        one.key(),
                                        one.commit(),
                                        one.storedAtMillis() - 3_600_000,
                                        one.idle()))
                        .toList(),
                page.resumeAfter());
    }
}
