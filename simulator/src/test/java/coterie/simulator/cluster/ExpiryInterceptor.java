package coterie.simulator.cluster;

import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.Message;
import coterie.cluster.message.RingReport;
import coterie.cluster.register.RegisterState;
import coterie.cluster.shard.ExpiryLoop;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.RegisterReply;
import coterie.replication.replica.ReadReply;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.StorageEngine;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.ExpiryScan;
import coterie.storage.scan.Page;
import coterie.storage.scan.ShardTable;
import coterie.storage.scan.TableScan;
import coterie.storage.update.CommitStep;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DropRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.ExpireValues;
import coterie.storage.update.Merge;
import coterie.storage.update.Update;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Plants an {@link ExpiryFault}, and lets a test lose messages and delay scans. */
final class ExpiryInterceptor implements Interceptor {
    static final String BUCKET_PREFIX = "expiring";

    /** Drops the messages for which this is true. */
    BiPredicate<NodeId, Message> dropFilter = (_, _) -> false;

    long scanDelayMillis;
    int expiryScans;

    private final SimulatedCluster cluster;
    private final ExpiryFault fault;
    private final Set<String> coordinatedWrites = new TreeSet<>();

    ExpiryInterceptor(SimulatedCluster cluster, ExpiryFault fault) {
        this.cluster = cluster;
        this.fault = fault;
        cluster.setInterceptor(this);
    }

    @Override
    public boolean isCheckedByTest(Key key) {
        return key.bucket().startsWith(BUCKET_PREFIX);
    }

    private long wallMillis(NodeId node) {
        return cluster.machine(node).wallMillis();
    }

    private long now() {
        return cluster.scheduler().time().wallMillis();
    }

    @Override
    public @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        if (dropFilter.test(to, message)) {
            return null;
        }
        return switch (message) {
            case RingReport report when fault == ExpiryFault.REPORTS_JUMPED_CLOCK ->
                    new RingReport(
                            report.reportNumber(),
                            report.transfers(),
                            wallMillis(from),
                            wallMillis(from));
            case LeaseGrant grant when fault == ExpiryFault.TIME_WITHOUT_MAJORITY ->
                    new LeaseGrant(
                            grant.reportNumber(),
                            grant.isGranted(),
                            grant.epochReachedByAll(),
                            grant.nextSlot(),
                            grant.transfers(),
                            wallMillis(to),
                            wallMillis(to));
            case ReadReply reply when fault == ExpiryFault.HIDES_BEFORE_PICKING_WINNER ->
                    new ReadReply(
                            reply.id(),
                            reply.epoch(),
                            new ReplicatedRecord(
                                    reply.record().siblings().withoutExpired(now()),
                                    reply.record().replicaCount()),
                            reply.verified());
            case RegisterReply.AcceptorResponse(
                            long id,
                            Epoch epoch,
                            AcceptorReply.CurrentState current,
                            long age)
                    when shouldHide(current.state(), to) -> {
                RegisterState original = current.state();
                RegisterState hidden =
                        new RegisterState(
                                original.version(),
                                null,
                                original.fencingToken(),
                                original.recentWrites(),
                                original.receipts(),
                                original.intent());
                yield new RegisterReply.AcceptorResponse(
                        id,
                        epoch,
                        new AcceptorReply.CurrentState(
                                current.ballot(), current.voted(), current.isComplete(), hidden),
                        age);
            }
            default -> message;
        };
    }

    private boolean shouldHide(RegisterState state, NodeId reader) {
        return switch (fault) {
            case STRONG_EXPIRY_WITHOUT_DELETE ->
                    state.expiresAtMillis() <= now() && state.intent() == null;
            case STRONG_EXPIRY_BY_LOCAL_CLOCK -> state.expiresAtMillis() <= wallMillis(reader);
            case EXPIRES_DESPITE_INTENT ->
                    state.expiresAtMillis() <= now() && state.intent() != null;
            default -> false;
        };
    }

    @Override
    public CommitStep alterStep(NodeId node, CommitStep step) {
        Key key = step.slot().key();
        if (step.update() instanceof CoordinatedWrite) {
            coordinatedWrites.add(node + " " + key);
        }
        return fault == ExpiryFault.NONE
                ? step
                : new CommitStep(
                        step.slot(), alterUpdate(node, key, step.update()), step.listener());
    }

    private Update alterUpdate(NodeId node, Key key, Update update) {
        RecordLookup lookup = cluster.machine(node).durableRecord(key);
        Update noOp = new Merge(new ReplicatedRecord(Siblings.NONE, 1), false);
        return switch (update) {
            case ExpireValues free ->
                    switch (fault) {
                        case REMOVES_RECORD ->
                                lookup instanceof RecordLookup.Found(StoredRecord record)
                                        ? new DropRecord(ExpectedVersion.of(key, record))
                                        : update;
                        case INDEXES_ONLY_AT_COORDINATOR ->
                                coordinatedWrites.contains(node + " " + key) ? update : noOp;
                        case FREES_RENEWED_VALUE ->
                                new ExpireValues(
                                        free.indexedExpiryMillis(), Value.MAX_EXPIRY_MILLIS);
                        default ->
                                new ExpireValues(
                                        free.indexedExpiryMillis(),
                                        expiryCutoff(node, free.untilMillis()));
                    };
            case CoordinatedWrite write when fault == ExpiryFault.WRITE_KEEPS_EXPIRED_SIBLINGS ->
                    rewritten(write, write.value(), Value.NO_TIME);
            case CoordinatedWrite write
                    when fault == ExpiryFault.TRUNCATES_EXPIRY_TO_32_BITS
                            && write.value() instanceof Content content ->
                    rewritten(
                            write,
                            content.expiringAt(
                                    Math.max(
                                            0, (int) (content.expiresAtMillis() / 1_000) * 1_000L)),
                            write.clusterMillis());
            case Merge merge when fault == ExpiryFault.TTL_ON_ARRIVAL ->
                    new Merge(
                            new ReplicatedRecord(
                                    withTtlFromArrival(merge.record().siblings()),
                                    merge.record().replicaCount()),
                            merge.coversAllPrimaries());
            case Merge merge
                    when lookup.siblings().context().equals(merge.record().siblings().context())
                            && (fault == ExpiryFault.MERGE_REQUIRES_EQUAL_SIBLINGS
                                    || fault == ExpiryFault.MERGE_KEEPS_EXPIRED_VALUE) ->
                    noOp;
            default -> update;
        };
    }

    private static Update rewritten(CoordinatedWrite write, Value value, long clusterMillis) {
        return new CoordinatedWrite(
                write.context(),
                value,
                write.writtenAtMillis(),
                write.replicaCount(),
                write.limits(),
                write.lastWriteWins(),
                write.prunedContext(),
                clusterMillis,
                write.overwrites(),
                null,
                write.removals(),
                write.observed(),
                write.keepsExpiry());
    }

    private Siblings withTtlFromArrival(Siblings siblings) {
        UnaryOperator<Sibling> delayExpiry =
                sibling ->
                        sibling.value() instanceof Content content && content.hasExpiry()
                                ? new Sibling(
                                        sibling.dot(),
                                        sibling.writtenAtMillis(),
                                        content.expiringAt(
                                                content.expiresAtMillis()
                                                        + now()
                                                        - sibling.writtenAtMillis()))
                                : sibling;
        return Siblings.of(
                siblings.context(), siblings.values().stream().map(delayExpiry).toList());
    }

    private long expiryCutoff(NodeId node, long untilMillis) {
        return switch (fault) {
            case FREES_BY_LOCAL_CLOCK -> wallMillis(node) - ExpiryLoop.DELETION_DELAY_MILLIS;
            case NO_CLOCK_ERROR_MARGIN -> untilMillis + ExpiryLoop.DELETION_DELAY_MILLIS;
            default -> untilMillis;
        };
    }

    @SuppressWarnings("unchecked") // an expiry scan is replaced by another one
    @Override
    public <P> void scan(
            NodeId node, StorageEngine engine, TableScan<P> scan, Consumer<@Nullable P> listener) {
        if (!(scan instanceof ExpiryScan expiryScan)) {
            engine.scan(scan, listener);
            return;
        }
        expiryScans++;
        SimulatedProcess process = Objects.requireNonNull(cluster.machine(node).process());
        engine.scan(
                (TableScan<P>)
                        new ExpiryScan(
                                expiryScan.forRegisters(),
                                expiryCutoff(node, expiryScan.untilMillis()),
                                expiryScan.after(),
                                expiryScan.maxRows()),
                page -> {
                    boolean isEmpty = page == null || ((Page<?, ?>) page).entries().isEmpty();
                    cluster.scheduler()
                            .after(
                                    isEmpty ? 0 : scanDelayMillis * Scenario.MILLIS,
                                    "a slow scan",
                                    () -> process.runIfAlive(() -> listener.accept(page)));
                });
    }

    /** Counts the rows of a table on all disks of a machine. */
    static int rowCount(Machine machine, ShardTable table) {
        return IntStream.range(0, machine.shardCount())
                .map(shard -> machine.disks().disk(shard).recoverableRows(table).size())
                .sum();
    }
}
