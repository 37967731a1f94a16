package coterie.simulator.cluster;

import coterie.replication.shard.ExpiryLoop;
import coterie.replication.strong.register.AcceptorReply;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RegisterReply;
import coterie.replication.transport.message.RingReport;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.CommitStep;
import coterie.storage.CoordinatedWrite;
import coterie.storage.DropRecord;
import coterie.storage.ExpectedVersion;
import coterie.storage.ExpiryScan;
import coterie.storage.FreeExpired;
import coterie.storage.Merge;
import coterie.storage.Page;
import coterie.storage.RecordLookup;
import coterie.storage.SharedRecord;
import coterie.storage.StorageEngine;
import coterie.storage.StoredRecord;
import coterie.storage.TableScan;
import coterie.storage.Update;
import coterie.storage.table.ShardTable;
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
    static final String PREFIX = "expiring";

    /** Messages for which this is true are lost. */
    BiPredicate<NodeId, Message> loses = (_, _) -> false;

    long scanDelayMillis;
    int expiryScans;

    private final SimulatedCluster cluster;
    private final ExpiryFault fault;
    private final Set<String> coordinated = new TreeSet<>();

    ExpiryInterceptor(SimulatedCluster cluster, ExpiryFault fault) {
        this.cluster = cluster;
        this.fault = fault;
        cluster.intercept(this);
    }

    @Override
    public boolean owns(Key key) {
        return key.bucket().startsWith(PREFIX);
    }

    private long wall(NodeId node) {
        return cluster.machine(node).wallMillis();
    }

    private long now() {
        return cluster.schedule().time().wallMillis();
    }

    @Override
    public @Nullable Message outgoing(NodeId from, NodeId to, Message message) {
        if (loses.test(to, message)) {
            return null;
        }
        return switch (message) {
            case RingReport report when fault == ExpiryFault.TRUSTS_JUMPED ->
                    new RingReport(report.number(), report.transfers(), wall(from), wall(from));
            case LeaseGrant grant when fault == ExpiryFault.MEDIAN_OF_HEARD ->
                    new LeaseGrant(
                            grant.number(),
                            grant.given(),
                            grant.allHaveCome(),
                            grant.next(),
                            grant.transfers(),
                            wall(to),
                            wall(to));
            case PeerReply.ReadReply reply when fault == ExpiryFault.HIDES_FIRST ->
                    new PeerReply.ReadReply(
                            reply.id(),
                            reply.epoch(),
                            new SharedRecord(
                                    reply.record().siblings().withoutExpired(now()),
                                    reply.record().copies()),
                            reply.verified());
            case RegisterReply.AcceptorResponse(
                            long id,
                            Epoch epoch,
                            AcceptorReply.Known known,
                            long age)
                    when hides(known.state(), to) -> {
                RegisterState was = known.state();
                RegisterState hidden =
                        new RegisterState(
                                was.version(),
                                null,
                                was.fence(),
                                was.memory(),
                                was.receipts(),
                                was.intent());
                yield new RegisterReply.AcceptorResponse(
                        id,
                        epoch,
                        new AcceptorReply.Known(
                                known.ballot(), known.voted(), known.whole(), hidden),
                        age);
            }
            default -> message;
        };
    }

    private boolean hides(RegisterState state, NodeId reader) {
        return switch (fault) {
            case STRONG_HIDES -> state.expiresAtMillis() <= now() && state.intent() == null;
            case STRONG_OWN_CLOCK -> state.expiresAtMillis() <= wall(reader);
            case EXPIRES_HELD -> state.expiresAtMillis() <= now() && state.intent() != null;
            default -> false;
        };
    }

    @Override
    public CommitStep step(NodeId node, CommitStep step) {
        Key key = step.slot().key();
        if (step.update() instanceof CoordinatedWrite) {
            coordinated.add(node + " " + key);
        }
        return fault == ExpiryFault.NONE
                ? step
                : new CommitStep(step.slot(), instead(node, key, step.update()), step.listener());
    }

    private Update instead(NodeId node, Key key, Update update) {
        RecordLookup held = cluster.machine(node).durably(key);
        Update nothing = new Merge(new SharedRecord(Siblings.NONE, 1), false);
        return switch (update) {
            case FreeExpired free ->
                    switch (fault) {
                        case REMOVES_RECORD ->
                                held instanceof RecordLookup.Found(StoredRecord record)
                                        ? new DropRecord(ExpectedVersion.of(key, record))
                                        : update;
                        case INDEX_WRITES_ONLY ->
                                coordinated.contains(node + " " + key) ? update : nothing;
                        case FREES_RENEWED ->
                                new FreeExpired(free.rowMillis(), Value.MAX_EXPIRY_MILLIS);
                        default ->
                                new FreeExpired(free.rowMillis(), until(node, free.untilMillis()));
                    };
            case CoordinatedWrite write when fault == ExpiryFault.KEEPS_EXPIRED ->
                    rewritten(write, write.value(), Value.NO_TIME);
            case CoordinatedWrite write
                    when fault == ExpiryFault.TIME_OF_32_BITS
                            && write.value() instanceof Content content ->
                    rewritten(
                            write,
                            content.expiringAt(
                                    Math.max(
                                            0, (int) (content.expiresAtMillis() / 1_000) * 1_000L)),
                            write.clusterMillis());
            case Merge merge when fault == ExpiryFault.TTL_ON_ARRIVAL ->
                    new Merge(
                            new SharedRecord(
                                    restamped(merge.record().siblings()), merge.record().copies()),
                            merge.complete());
            case Merge merge
                    when held.siblings().context().equals(merge.record().siblings().context())
                            && (fault == ExpiryFault.STRICT_MERGE
                                    || fault == ExpiryFault.REPAIRS_TWICE) ->
                    nothing;
            default -> update;
        };
    }

    private static Update rewritten(CoordinatedWrite write, Value value, long clusterMillis) {
        return new CoordinatedWrite(
                write.seen(),
                value,
                write.writtenAtMillis(),
                write.copies(),
                write.limits(),
                write.lastWriteWins(),
                write.forgotten(),
                clusterMillis);
    }

    private Siblings restamped(Siblings siblings) {
        UnaryOperator<Sibling> later =
                one ->
                        one.value() instanceof Content content && content.hasExpiry()
                                ? new Sibling(
                                        one.dot(),
                                        one.writtenAtMillis(),
                                        content.expiringAt(
                                                content.expiresAtMillis()
                                                        + now()
                                                        - one.writtenAtMillis()))
                                : one;
        return Siblings.of(siblings.context(), siblings.values().stream().map(later).toList());
    }

    private long until(NodeId node, long untilMillis) {
        return switch (fault) {
            case OWN_CLOCK_FREES -> wall(node) - ExpiryLoop.MARGIN_MILLIS;
            case NO_MARGIN -> untilMillis + ExpiryLoop.MARGIN_MILLIS;
            default -> untilMillis;
        };
    }

    @SuppressWarnings("unchecked") // an expiry scan is replaced by another one
    @Override
    public <P> void scan(
            NodeId node, StorageEngine engine, TableScan<P> scan, Consumer<@Nullable P> listener) {
        if (!(scan instanceof ExpiryScan due)) {
            engine.scan(scan, listener);
            return;
        }
        expiryScans++;
        SimulatedProcess process = Objects.requireNonNull(cluster.machine(node).process());
        engine.scan(
                (TableScan<P>)
                        new ExpiryScan(
                                due.ofCells(),
                                until(node, due.untilMillis()),
                                due.after(),
                                due.maxRows()),
                page -> {
                    boolean isEmpty = page == null || ((Page<?, ?>) page).entries().isEmpty();
                    cluster.schedule()
                            .after(
                                    isEmpty ? 0 : scanDelayMillis * Scenario.MILLIS,
                                    "a slow scan",
                                    () -> process.run(() -> listener.accept(page)));
                });
    }

    /** The rows of a table on all disks of a machine. */
    static int rows(Machine machine, ShardTable table) {
        return IntStream.range(0, machine.shards())
                .map(shard -> machine.disks().disk(shard).found(table).size())
                .sum();
    }
}
