package coterie.features.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.register.Condition;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.core.EngineInternals;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RegisterRowReader;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A seeded history in which one, two or all three nodes are damaged at once, with every second seed
 * during a refill. Afterwards, every ordinary key with one verifiable copy and every strong key
 * with two must be readable, and no read may be wrong.
 *
 * <p>The oracle knows nothing of the salvage. It compares the disks' bytes before and after.
 */
final class ClusterDamageSimulation {

    enum Damage {
        FLIPPED_VALUE,
        FLIPPED_KEY,
        LOST_ROW,
        LOST_PARTITION_ROW,
        STALE_TABLE,
        STALE_FILE,
        LOST_LOG_TAIL
    }

    /** Each fault makes the salvage trust a table that has gone back in time. */
    enum Fault {
        NONE,
        SALVAGE_REVIVES_PURGED_VALUE,
        SALVAGE_KEEPS_OUTDATED_VOTE
    }

    /**
     * @param n the number of replicas of an ordinary key, or 0 for a strong key
     */
    private record Item(String name, int n) {
        boolean isStrong() {
            return n == 0;
        }

        Key key() {
            return Key.of("n" + n, name.getBytes(UTF_8));
        }
    }

    private static final List<String> NODES = StrongScriptedCluster.NODES.subList(0, 3);
    private static final List<ShardTable> DATA_TABLES =
            List.of(ShardTable.RECORDS, ShardTable.REGISTERS, ShardTable.HINTS);
    private static final long TIMEOUT_NANOS = 200_000_000L;
    private static final int KEYS_OF_EACH_KIND = 4;
    private static final String ABSENT = "";
    private static final String FAILED = "failed";

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());
    private final Map<Item, String> expected = new LinkedHashMap<>();
    private final Map<Item, Integer> verifiableCopies = new HashMap<>();
    private final Map<String, SimulatedDisk> beforePurges = new TreeMap<>();
    private final Map<String, SimulatedDisk> beforeTail = new TreeMap<>();
    private final List<String> history = new ArrayList<>();
    private final long seed;
    private final SplittableRandom random;
    private final Fault fault;

    ClusterDamageSimulation(long seed, Fault fault) {
        this.seed = seed;
        this.random = new SplittableRandom(seed);
        this.fault = fault;
        cluster.advanceMillis(6_000);
    }

    void run() throws IOException {
        List<String> roles = shuffledNodes();
        boolean isRefilling = seed % 2 == 0;
        String laggard = roles.getLast();
        writeHistory(roles.get(0), roles.get(1), laggard);
        if (isRefilling) {
            interruptRefill(roles.get(1), laggard);
        }
        history.add(roles + (isRefilling ? " with a refill" : ""));

        List<String> victims = shuffledNodes().subList(0, 1 + Math.floorMod(seed, NODES.size()));
        for (String node : NODES) {
            SimulatedDisk before = cluster.disk(node).copy();
            Map<Item, Map<ShardTable, byte[]>> rows = new LinkedHashMap<>();
            expected.keySet().forEach(item -> rows.put(item, rowsOf(item, cluster.disk(node))));
            rows.forEach((item, keys) -> {
                if (node.equals(roles.getFirst()) && item.name().matches("(kept|out|hint).*")) {
                    assertThat(keys).as("the oracle's copies of %s", item).isNotEmpty();
                }
            });
            Predicate<Item> isSpared = victims.contains(node) ? damage(node) : _ -> true;
            rows.forEach((item, keys) -> {
                boolean isVoid = item.isStrong() && isRefilling && node.equals(laggard);
                if (!isVoid && isSpared.test(item) && isUntouched(item, keys, before, node)) {
                    verifiableCopies.merge(item, 1, Integer::sum);
                }
            });
        }
        recover(victims);
    }

    private void writeHistory(String writer, String second, String laggard) {
        for (String prefix : List.of("purged", "replaced", "kept")) {
            write(writer, prefix, 0, 3, false);
            write(writer, prefix, 3, 3, false);
        }
        write(writer, "single", 1, 1, false);
        NODES.forEach(node -> beforePurges.put(node, flushAndCopy(node)));
        for (int n : List.of(0, 3)) {
            write(writer, "purged", n, 3, true);
            write(writer, "replaced", n, 3, false);
        }
        for (int i = 0; i < 3; i++) {
            StrongScriptedCluster.sweep(cluster, NODES);
        }
        assertThat(cluster.hasRecord(ScriptedCluster.id(writer), new Item("purged0", 3).key()))
                .isFalse();

        beforeTail.put(laggard, flushAndCopy(laggard));
        cluster.crash(laggard);
        write(writer, "replaced", 0, 2, false);
        beforeTail.put(second, flushAndCopy(second));
        write(writer, "tail", 0, 2, false);
        cluster.crash(second);
        write(writer, "outage", 3, 1, false);
        write(writer, "hinted", 1, 1, false);
        beforeTail.put(writer, flushAndCopy(writer));
        assertThat(cluster.disk(writer).table(ShardTable.HINTS)).isNotEmpty();
        write(writer, "tail", 3, 1, false);
        cluster.crash(writer);
    }

    /** The refill cannot finish, because its other source is down. */
    private void interruptRefill(String source, String node) {
        cluster.wipe(node);
        StrongScriptedCluster.start(cluster, source);
        StrongScriptedCluster.start(cluster, node);
        beforePurges.put(node, flushAndCopy(node));
        cluster.advanceMillis(random.nextInt(6_000));
        for (String running : List.of(source, node)) {
            beforeTail.put(running, flushAndCopy(running));
            cluster.crash(running);
        }
    }

    /** Damages a disk, and returns the items that it may have left verifiable. */
    private Predicate<Item> damage(String node) throws IOException {
        SimulatedDisk disk = cluster.disk(node);
        SimulatedDisk old = beforePurges.get(node);
        List<ShardTable> tables = random.nextBoolean() ? DATA_TABLES : List.of(ShardTable.values());
        ShardTable table = pick(tables.stream().filter(t -> !disk.table(t).isEmpty()).toList());
        byte[] key = pick(List.copyOf(disk.table(table).keySet()));
        Damage damage = pick(List.of(Damage.values()));
        history.add("%s %s %s %s".formatted(node, damage, table, HexFormat.of().formatHex(key)));
        switch (damage) {
            case FLIPPED_VALUE -> flipValue(disk, table, key);
            case FLIPPED_KEY -> disk.flipKey(table, key);
            case LOST_ROW -> disk.loseRow(table, key);
            case LOST_PARTITION_ROW -> {
                PartitionId partition = pick(cluster.membership().ring().partitioner().all());
                disk.loseRow(ShardTable.REGISTERS, RegisterRowReader.partitionRowKey(partition));
            }
            case STALE_TABLE -> disk.revertTable(table, old);
            case STALE_FILE -> {
                Stream.of(ShardTable.values()).forEach(each -> disk.revertTable(each, old));
                return _ -> false;
            }
            case LOST_LOG_TAIL -> {
                disk.revertLog(beforeTail.get(node));
                // The lost entries may have replaced any vote, and removed any hint.
                return item -> !item.isStrong() && !item.name().matches("(tail|hinted).*");
            }
        }
        boolean isPlanted =
                switch (fault) {
                    case NONE -> false;
                    case SALVAGE_REVIVES_PURGED_VALUE -> table == ShardTable.RECORDS;
                    case SALVAGE_KEEPS_OUTDATED_VOTE -> table == ShardTable.REGISTERS;
                };
        if (isPlanted && damage == Damage.STALE_TABLE) {
            EngineInternals.forgeChecksums(disk);
            salvage(node);
        }
        return item ->
                table != ShardTable.CHECKSUMS
                        || (damage == Damage.LOST_ROW
                                ? !item.isStrong()
                                : damage != Damage.STALE_TABLE);
    }

    private void flipValue(SimulatedDisk disk, ShardTable table, byte[] key) {
        byte[] value = disk.table(table).get(key);
        byte[] flipped = Arrays.copyOf(value, Math.max(1, value.length));
        flipped[random.nextInt(flipped.length)] ^= (byte) (1 << random.nextInt(Byte.SIZE));
        disk.loseRow(table, key);
        disk.table(table).put(key, flipped);
    }

    /** The keys of the flushed or logged rows that hold the item's value, which is unique. */
    private Map<ShardTable, byte[]> rowsOf(Item item, SimulatedDisk disk) {
        Map<ShardTable, byte[]> keys = new EnumMap<>(ShardTable.class);
        String value = expected.get(item);
        for (ShardTable table : DATA_TABLES) {
            disk.recoverableRows(table)
                    .forEach((key, row) -> {
                        if (!value.equals(ABSENT) && new String(row, UTF_8).contains(value)) {
                            keys.put(table, key);
                        }
                    });
        }
        return keys;
    }

    /** A vote also needs its partition's row, which holds promises. */
    private boolean isUntouched(
            Item item, Map<ShardTable, byte[]> keys, SimulatedDisk before, String node) {
        BiPredicate<ShardTable, byte[]> isSame =
                (table, key) ->
                        Arrays.equals(
                                before.table(table).get(key),
                                cluster.disk(node).table(table).get(key));
        byte[] partitionRow =
                RegisterRowReader.partitionRowKey(
                        cluster.membership().ring().partitioner().of(item.key()));
        return keys.entrySet().stream().anyMatch(row -> isSame.test(row.getKey(), row.getValue()))
                && (!item.isStrong() || isSame.test(ShardTable.REGISTERS, partitionRow));
    }

    /** Two nodes start first, so that the third cannot hide their errors. */
    private void recover(List<String> victims) throws IOException {
        for (String node : victims) {
            if (random.nextBoolean()) {
                salvage(node);
            }
        }
        List<String> order = shuffledNodes();
        start(order.get(0));
        start(order.get(1));
        cluster.advanceMillis(6_000);
        checkReads(order.get(0), false);
        start(order.get(2));
        for (int round = 0; round < 2; round++) {
            NODES.forEach(node -> cluster.node(node).repair().startScrub(() -> {}));
            cluster.advanceMillis(2_000);
            for (String node : NODES) {
                if (cluster.engine(node).corruption() != null) {
                    cluster.crash(node);
                    salvage(node);
                    start(node);
                }
            }
            cluster.advanceMillis(15_000);
        }
        StrongScriptedCluster.sweep(cluster, NODES);
        NODES.forEach(node -> checkReads(node, true));
    }

    private void start(String node) throws IOException {
        try {
            StrongScriptedCluster.start(cluster, node);
        } catch (CorruptShardException _) {
            salvage(node);
            StrongScriptedCluster.start(cluster, node);
        }
    }

    private void salvage(String node) throws IOException {
        history.add(node + " " + cluster.salvage(node));
    }

    private void checkReads(String node, boolean isRepaired) {
        expected.forEach((item, value) -> {
            String found = read(node, item);
            String kind = item.isStrong() ? "register" : "record";
            int copies = verifiableCopies.getOrDefault(item, 0);
            // A read need not overlap a write with W = 1, and may not know of a lost one.
            boolean mayBeAbsent =
                    !item.isStrong() && (copies == 0 || item.name().matches("(out|hint|tail).*"));
            assertThat(found)
                    .as("wrong %s %s after %s", kind, item.name(), history)
                    .isIn(value, FAILED, mayBeAbsent ? ABSENT : value);
            if (isRepaired && copies >= (item.isStrong() ? 2 : 1)) {
                assertThat(found)
                        .as("unreadable %s %s after %s", kind, item.name(), history)
                        .isEqualTo(value);
            }
        });
    }

    private void write(String node, String prefix, int n, int w, boolean isDelete) {
        for (int i = 0; i < KEYS_OF_EACH_KIND; i++) {
            Item item = new Item(prefix + i, n);
            String text = isDelete ? ABSENT : Long.toString(random.nextLong());
            Value value =
                    isDelete
                            ? Tombstone.TOMBSTONE
                            : new Content("text/plain", text.getBytes(UTF_8));
            Object outcome =
                    item.isStrong()
                            ? execute(
                                    node,
                                    item,
                                    new StrongRequest.Change(Condition.Always.ALWAYS, value))
                            : put(node, item, value, w);
            assertThat(outcome)
                    .isInstanceOfAny(StrongOutcome.Changed.class, WriteOutcome.Written.class);
            expected.put(item, text);
        }
        cluster.advanceMillis(500);
    }

    private Object put(String node, Item item, Value value, int w) {
        PutRequest put =
                new PutRequest(
                        item.key(),
                        value,
                        cluster.readLocal(node, item.key()).siblings().context(),
                        item.n(),
                        new ReplicaCount.Exactly(w),
                        Quorum.Kind.SLOPPY,
                        TIMEOUT_NANOS);
        return await(listener -> cluster.node(node).ordinaryKeys().put(put, listener::accept));
    }

    private String read(String node, Item item) {
        GetRequest get =
                new GetRequest(item.key(), null, item.n(), null, Quorum.Kind.STRICT, TIMEOUT_NANOS);
        Object outcome =
                item.isStrong()
                        ? execute(node, item, StrongRequest.Read.READ)
                        : await(done -> cluster.node(node).ordinaryKeys().get(get, done::accept));
        return switch (outcome) {
            case ReadOutcome.Read read ->
                    read.siblings().values().stream()
                            .map(sibling -> textOf(sibling.value()))
                            .collect(Collectors.joining());
            case StrongOutcome.Found found -> textOf(found.content());
            case Failure _ -> FAILED;
            default -> ABSENT;
        };
    }

    private static String textOf(Value value) {
        return value instanceof Content content ? new String(content.bytes(), UTF_8) : ABSENT;
    }

    private Object execute(String node, Item item, StrongRequest.Action action) {
        StrongRequest request = new StrongRequest(item.key(), action, null, TIMEOUT_NANOS);
        return await(done -> cluster.node(node).strongKeys().execute(request, done::accept));
    }

    private Object await(Consumer<Consumer<Object>> request) {
        List<Object> outcomes = new ArrayList<>();
        request.accept(outcomes::add);
        return StrongScriptedCluster.awaitOutcome(cluster, outcomes);
    }

    private SimulatedDisk flushAndCopy(String node) {
        cluster.shard(node).requestFlush();
        cluster.advanceMillis(50);
        return cluster.disk(node).copy();
    }

    private List<String> shuffledNodes() {
        List<String> nodes = new ArrayList<>(NODES);
        Collections.shuffle(nodes, random);
        return nodes;
    }

    private <T> T pick(List<T> candidates) {
        return candidates.get(random.nextInt(candidates.size()));
    }
}
