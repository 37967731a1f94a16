package coterie.features.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.register.Condition;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A seeded history of three nodes, in which one disk after another is damaged. Each time, the
 * damaged node is the only running one that has the latest writes, so a read can be right only by
 * its help, or fail.
 */
final class DiskDamageSimulation {

    enum Damage {
        FLIPPED_KEY,
        LOST_ROW,
        STALE_TABLE,
        STALE_FILE,
        LOST_FILE,
        LOST_LOG_TAIL
    }

    /**
     * Each fault hides the evidence of one kind of damage, like an engine that does not look for
     * it.
     */
    enum Fault {
        NONE,
        CHECKSUM_OMITS_KEY,
        REPLAYS_RELEASED_ENTRIES,
        TAKES_LOST_TAIL_FOR_TORN,
        MISSES_VANISHED_ROWS
    }

    private static final List<String> NODES = StrongScriptedCluster.NODES.subList(0, 3);
    private static final long TIMEOUT_NANOS = 200_000_000L;
    private static final String BUCKET = "b@";

    /** The keys of a collection share a hash, so a flipped bit turns one into another valid one. */
    private static final List<Key> KEYS =
            IntStream.range(0, 8)
                    .mapToObj(i -> Key.of(BUCKET, ("c/" + i).getBytes(UTF_8)))
                    .toList();

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());
    private final Map<Key, Value> expected = new TreeMap<>();
    private final SplittableRandom random;
    private final Fault fault;

    DiskDamageSimulation(long seed, Fault fault) {
        this.random = new SplittableRandom(seed);
        this.fault = fault;
        cluster.advanceMillis(6_000);
    }

    void run() throws IOException {
        for (int round = 0; round < 3; round++) {
            List<String> nodes = new ArrayList<>(NODES);
            Collections.shuffle(nodes, random);
            runRound(nodes.get(0), nodes.get(1), nodes.get(2));
        }
    }

    private void runRound(String victim, String witness, String laggard) throws IOException {
        write(victim, 12);
        SimulatedDisk beforePurges = flushAndCopy(victim);
        write(victim, 6);
        for (int i = 0; i < 3; i++) {
            StrongScriptedCluster.sweep(cluster, NODES);
        }
        cluster.stop(laggard);
        write(victim, 6);
        SimulatedDisk beforeTail = flushAndCopy(victim);
        write(victim, random.nextInt(1, 4));
        cluster.crash(victim);
        cluster.crash(witness);
        damage(cluster.disk(victim), beforePurges, beforeTail);

        start(victim);
        start(laggard);
        cluster.advanceMillis(6_000);
        checkReads(random.nextBoolean() ? victim : laggard, false);

        start(witness);
        cluster.node(victim).repair().startScrub(() -> {});
        cluster.advanceMillis(2_000);
        if (cluster.engine(victim).corruption() != null) {
            cluster.crash(victim);
            cluster.salvage(victim);
            start(victim);
        }
        cluster.advanceMillis(20_000);
        StrongScriptedCluster.sweep(cluster, NODES);
        for (String node : NODES) {
            KEYS.forEach(key -> checkRecord(key, cluster.readLocal(node, key).siblings()));
            checkReads(node, true);
        }
    }

    private SimulatedDisk flushAndCopy(String node) {
        cluster.shard(node).requestFlush();
        cluster.advanceMillis(50);
        return cluster.disk(node).copy();
    }

    private void start(String node) throws IOException {
        try {
            StrongScriptedCluster.start(cluster, node);
        } catch (CorruptShardException _) {
            cluster.salvage(node);
            StrongScriptedCluster.start(cluster, node);
        }
    }

    private void damage(SimulatedDisk disk, SimulatedDisk beforePurges, SimulatedDisk beforeTail)
            throws IOException {
        ShardTable table =
                pick(
                        Stream.of(ShardTable.values())
                                .filter(candidate -> !disk.table(candidate).isEmpty())
                                .toList());
        byte[] key = pick(List.copyOf(disk.table(table).keySet()));
        Damage damage = pick(List.of(Damage.values()));
        switch (damage) {
            case FLIPPED_KEY -> disk.flipKey(table, key);
            case LOST_ROW -> disk.loseRow(table, key);
            case STALE_TABLE -> disk.revertTable(table, beforePurges);
            case STALE_FILE ->
                    Stream.of(ShardTable.values())
                            .forEach(each -> disk.revertTable(each, beforePurges));
            case LOST_FILE ->
                    Stream.of(ShardTable.values())
                            .forEach(each -> disk.revertTable(each, new SimulatedDisk()));
            case LOST_LOG_TAIL -> disk.revertLog(beforeTail);
        }
        if (damage == Damage.STALE_FILE && random.nextBoolean()) {
            // The log has reused the segments of the later entries, and only earlier ones remain.
            disk.revertLog(beforePurges);
        }
        if (table != ShardTable.SHARD
                && ((fault == Fault.CHECKSUM_OMITS_KEY && damage == Damage.FLIPPED_KEY)
                        || (fault == Fault.MISSES_VANISHED_ROWS && damage == Damage.LOST_ROW))) {
            EngineInternals.forgeChecksums(disk);
        } else if (fault == Fault.REPLAYS_RELEASED_ENTRIES && damage == Damage.STALE_FILE) {
            disk.revertLogMark(beforePurges);
        } else if (fault == Fault.TAKES_LOST_TAIL_FOR_TORN && damage == Damage.LOST_LOG_TAIL) {
            disk.revertLogMark(beforeTail);
        }
    }

    private <T> T pick(List<T> candidates) {
        return candidates.get(random.nextInt(candidates.size()));
    }

    private void write(String node, int count) {
        for (int i = 0; i < count; i++) {
            Key key = pick(KEYS);
            Value value =
                    random.nextInt(3) == 0
                            ? Tombstone.TOMBSTONE
                            : new Content(
                                    "text/plain", Long.toString(random.nextLong()).getBytes(UTF_8));
            CausalContext context = ((ReadOutcome.Read) read(node, key)).siblings().context();
            PutRequest put =
                    new PutRequest(key, value, context, 3, null, Quorum.Kind.STRICT, TIMEOUT_NANOS);
            assertThat(
                            await(listener ->
                                    cluster.node(node).ordinaryKeys().put(put, listener::accept)))
                    .isInstanceOf(WriteOutcome.Written.class);
            assertThat(execute(node, key, new StrongRequest.Change(Condition.Always.ALWAYS, value)))
                    .isInstanceOf(StrongOutcome.Changed.class);
            expected.compute(key, (_, _) -> value instanceof Content ? value : null);
        }
    }

    private void checkReads(String node, boolean mustSucceed) {
        for (Key key : KEYS) {
            Object record = read(node, key);
            Object register = execute(node, key, StrongRequest.Read.READ);
            if (mustSucceed) {
                assertThat(List.of(record, register))
                        .as("after the repair")
                        .doesNotHaveAnyElementsOfTypes(Failure.class);
            }
            if (record instanceof ReadOutcome.Read read) {
                checkRecord(key, read.siblings());
            }
            if (!(register instanceof Failure)) {
                assertThat(register instanceof StrongOutcome.Found found ? found.content() : null)
                        .as("wrong register %s", key)
                        .isEqualTo(expected.get(key));
            }
        }
        ListRequest list = new ListRequest(BUCKET, new byte[0], null, 100, TIMEOUT_NANOS);
        if (await(listener -> cluster.node(node).strongKeys().listStrong(list, listener::accept))
                        instanceof ListOutcome.Listed listed
                && listed.next() == null) {
            assertThat(listed.keys().stream().map(key -> Key.of(BUCKET, key)))
                    .as("wrong listing")
                    .containsExactlyElementsOf(expected.keySet());
        }
    }

    private void checkRecord(Key key, Siblings siblings) {
        assertThat(siblings.values().stream().map(Sibling::value).filter(Content.class::isInstance))
                .as("wrong record %s", key)
                .containsExactlyElementsOf(Stream.ofNullable(expected.get(key)).toList());
    }

    private Object read(String node, Key key) {
        GetRequest get = new GetRequest(key, null, 3, null, Quorum.Kind.STRICT, TIMEOUT_NANOS);
        return await(listener -> cluster.node(node).ordinaryKeys().get(get, listener::accept));
    }

    private Object execute(String node, Key key, StrongRequest.Action action) {
        return await(listener ->
                cluster.node(node)
                        .strongKeys()
                        .execute(
                                new StrongRequest(key, action, null, TIMEOUT_NANOS),
                                listener::accept));
    }

    private Object await(Consumer<Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        return StrongScriptedCluster.awaitOutcome(cluster, outcomes);
    }
}
