package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.message.Message;
import coterie.cluster.register.Condition;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Register;
import coterie.features.scan.RangePage;
import coterie.features.scan.RangeRow;
import coterie.features.strong.replica.RegisterRowDecoder;
import coterie.node.Node;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.StorageEngine;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterTombstones;
import coterie.storage.row.Stamp;
import coterie.storage.scan.KeyRange;
import coterie.storage.scan.RangeScan;
import coterie.storage.scan.TableScan;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Creates strong keys at random places in a collection, and soon deletes them or lets them expire,
 * partly in transactions. No key is created twice, so readers must see it appear and vanish once.
 */
final class QueueWorkload implements Interceptor {
    private static final Key PREFIX = key("");
    private static final long TIMEOUT_NANOS = 2_000 * Scenario.MILLIS;
    private static final long NEVER = Long.MAX_VALUE;

    private final SimulatedCluster cluster;
    private final boolean ignoresIntents;
    private final SplittableRandom random;
    private final SortedMap<Key, Job> jobs = new TreeMap<>();
    private final List<String> violations = new ArrayList<>();
    private int longestRun;

    /** When clients first knew that a key existed, and that it was gone. */
    private static final class Job {
        private long createdNanos = NEVER;
        private long goneNanos = NEVER;
        private boolean mayBeGone;
        private boolean expires;
    }

    /**
     * @param ignoresIntents plants a bug: replicas skip a key without a value despite its intent
     */
    QueueWorkload(SimulatedCluster cluster, boolean ignoresIntents) {
        this.cluster = cluster;
        this.ignoresIntents = ignoresIntents;
        this.random = new SplittableRandom(cluster.scenario().seed());
    }

    private static Key key(String name) {
        return Key.of("queue@", ("q/" + name).getBytes(UTF_8));
    }

    private long now() {
        return cluster.scheduler().now();
    }

    void start() {
        cluster.setInterceptor(this);
        cluster.enableStrongKeys();
        sendRepeatedly();
    }

    private void sendRepeatedly() {
        if (cluster.isHealing()) {
            return;
        }
        cluster.scheduler()
                .after(
                        random.nextLong(100 * Scenario.MILLIS),
                        "a queue client",
                        this::sendRepeatedly);
        List<SimulatedProcess> serving = cluster.servingProcesses();
        if (serving.isEmpty()) {
            return;
        }
        Node node = serving.get(random.nextInt(serving.size())).node();
        switch (random.nextInt(4)) {
            case 0 -> create(node);
            case 1 -> deleteFirst(node);
            case 2 -> readRange(node);
            default -> list(node);
        }
    }

    private void create(Node node) {
        Key key = key(random.nextInt(100) + "-" + jobs.size());
        Job job = new Job();
        jobs.put(key, job);
        job.expires = node.clusterMillis() != Value.NO_TIME && random.nextInt(4) == 0;
        job.mayBeGone = job.expires;
        Content value = NamedValues.create("job", 0);
        write(
                node,
                key,
                job.expires ? value.expiringAt(node.clusterMillis() + 1_000) : value,
                () -> {
                    job.createdNanos = Math.min(job.createdNanos, now());
                    readRange(node);
                });
    }

    private void deleteFirst(Node node) {
        for (var entry : jobs.entrySet()) {
            Job job = entry.getValue();
            if (job.createdNanos != NEVER && job.goneNanos == NEVER && !job.expires) {
                job.mayBeGone = true;
                write(
                        node,
                        entry.getKey(),
                        Tombstone.TOMBSTONE,
                        () -> job.goneNanos = Math.min(job.goneNanos, now()));
                return;
            }
        }
    }

    private void write(Node node, Key key, Value value, Runnable onWritten) {
        Consumer<Object> listener =
                outcome -> {
                    if (outcome instanceof StrongOutcome.Changed
                            || outcome instanceof TransactionOutcome.Committed) {
                        onWritten.run();
                    }
                };
        if (random.nextBoolean()) {
            var parts = List.of(new TransactionRequest.Part(key, Condition.Always.ALWAYS, value));
            node.strongKeys()
                    .transact(
                            new TransactionRequest(
                                    "t" + random.nextLong(), parts, null, TIMEOUT_NANOS),
                            listener::accept);
        } else {
            var change = new StrongRequest.Change(Condition.Always.ALWAYS, value);
            node.strongKeys()
                    .execute(new StrongRequest(key, change, null, TIMEOUT_NANOS), listener::accept);
        }
    }

    private void readRange(Node node) {
        long startNanos = now();
        boolean reverse = random.nextBoolean();
        byte[] prefix = random.nextBoolean() ? PREFIX.bytes() : new byte[0];
        KeyRange range =
                new KeyRange(
                        PREFIX.bucket(),
                        cluster.partitioner().of(PREFIX),
                        prefix,
                        null,
                        null,
                        reverse);
        node.strongKeys()
                .rangeStrong(
                        new RangeRequest(
                                range, random.nextInt(1, 10), 1 << 20, null, TIMEOUT_NANOS),
                        outcome -> {
                            if (outcome instanceof RangeOutcome.Page page) {
                                checkRange(page, reverse, startNanos);
                            }
                        });
    }

    private void checkRange(RangeOutcome.Page page, boolean reverse, long startNanos) {
        List<Key> found = page.entries().stream().map(RangeOutcome.Entry::key).toList();
        jobs.forEach((key, job) -> {
            if (page.next() != null
                    && KeyRange.order(reverse).compare(key.bytes(), page.next()) > 0) {
                return;
            }
            check("a range", key, found.contains(key), startNanos);
            if (found.contains(key)) {
                job.createdNanos = Math.min(job.createdNanos, now());
            } else if (job.createdNanos <= startNanos) {
                job.goneNanos = Math.min(job.goneNanos, now());
            }
        });
    }

    /** A listing may show a write in flight, so later reads need not agree with it. */
    private void list(Node node) {
        long startNanos = now();
        node.strongKeys()
                .listStrong(
                        new ListRequest(
                                PREFIX.bucket(), PREFIX.bytes(), null, 1_000, TIMEOUT_NANOS),
                        outcome -> {
                            if (outcome instanceof ListOutcome.Listed page) {
                                checkListing(page, startNanos);
                            }
                        });
    }

    /** A slow listing ends with a short page, which says nothing about later keys. */
    private void checkListing(ListOutcome.Listed page, long startNanos) {
        List<Key> found = page.keys().stream().map(key -> Key.of(PREFIX.bucket(), key)).toList();
        byte[] next = page.next();
        for (Key key : jobs.keySet()) {
            if (next == null || KeyRange.order(false).compare(key.bytes(), next) <= 0) {
                check("a listing", key, found.contains(key), startNanos);
            }
        }
    }

    private void check(String reader, Key key, boolean isFound, long startNanos) {
        Job job = jobs.get(key);
        if (isFound && job.goneNanos < startNanos) {
            violations.add(reader + " returned the deleted " + key + " at " + now());
        } else if (!isFound && job.createdNanos <= startNanos && !job.mayBeGone) {
            violations.add(reader + " missed " + key + " at " + now());
        }
    }

    @Override
    public Message alterOutgoing(NodeId from, NodeId to, Message message) {
        if (message instanceof RangePage page) {
            for (RangeRow row : page.rows()) {
                longestRun =
                        Math.max(
                                longestRun, row.deletedRun() == null ? 0 : row.deletedRun().keys());
            }
        }
        return message;
    }

    @SuppressWarnings("unchecked") // a range scan is replaced by another one
    @Override
    public <P> void scan(
            NodeId node, StorageEngine engine, TableScan<P> scan, Consumer<@Nullable P> listener) {
        engine.scan(
                ignoresIntents && scan instanceof RangeScan.OfRegisters range
                        ? (TableScan<P>)
                                new RangeScan.OfRegisters(
                                        range.keys(),
                                        range.maxRows(),
                                        range.maxBytes(),
                                        range.maxRunKeys(),
                                        new IgnoredIntents(range.tombstones()))
                        : scan,
                listener);
    }

    private static final class IgnoredIntents implements RegisterTombstones {
        private final RegisterTombstones correct;
        private @Nullable PartitionState partition;

        IgnoredIntents(RegisterTombstones correct) {
            this.correct = correct;
        }

        @Override
        public long generation(RegisterRow partitionRow) {
            if (partitionRow instanceof RegisterRow.Present(byte[] content)) {
                partition = RegisterRowDecoder.partition(content);
            }
            return correct.generation(partitionRow);
        }

        @Override
        public @Nullable Stamp stampIfDeleted(long generation, RegisterRow.Present row) {
            Register register =
                    partition == null
                            ? null
                            : RegisterRowDecoder.register(row.content(), partition);
            return register != null && register.voted() && !register.state().isPresent()
                    ? RegisterRowDecoder.stamp(row)
                    : correct.stampIfDeleted(generation, row);
        }
    }

    List<String> violations() {
        return violations;
    }

    int longestRun() {
        return longestRun;
    }
}
