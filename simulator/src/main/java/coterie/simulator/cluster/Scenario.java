package coterie.simulator.cluster;

import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.testkit.VersionPlan;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.simulator.consensus.LogProtocol;
import coterie.storage.update.Purge;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of one cluster simulation, all derived from its seed before the run starts.
 *
 * @param seed the seed of all random choices
 * @param ring the cluster
 * @param shards the storage shards of each node, in the order of the ring's members
 * @param keys the keys in use; few, so that clients conflict
 * @param clients the number of clients
 * @param requests the total number of requests
 * @param thinkTimeNanos how long a client pauses on average
 * @param maxRequestsInFlight the limit of concurrent requests per shard
 * @param maxSiblings the maximum number of siblings of a key
 * @param networkFaults the network faults
 * @param nodeFailures the node failures
 * @param latency the normal latencies
 * @param repairConfig the hint and repair settings
 * @param churn the membership changes
 * @param fault the planted fault, if any
 */
public record Scenario(
        long seed,
        Ring ring,
        List<Integer> shards,
        List<Key> keys,
        int clients,
        int requests,
        long thinkTimeNanos,
        int maxRequestsInFlight,
        int maxSiblings,
        NetworkFaults networkFaults,
        NodeFailures nodeFailures,
        LatencyModel latency,
        RepairConfig repairConfig,
        MembershipChurn churn,
        PlantedFault fault) {

    public static final long MILLIS = 1_000_000L;

    public static final int MAX_GROUP_SIZE = 5;

    /** Longer than any request can stay in flight, even if it is delayed or duplicated. */
    private static final long TOMBSTONE_MIN_AGE_MILLIS = 15_000;

    /** The factor by which the intervals between failures grow in a long run. */
    private static final long LONG_RUN_FAILURE_INTERVAL_FACTOR = 20;

    /** The extra delay of a message between two regions, which is half of a round trip. */
    static final long REGION_DELAY_NANOS = 40 * MILLIS;

    private static final int FIXED_PARTITIONS = 8;
    private static final int TRANSCRIPT_KEYS = 16;

    /**
     * The delay and fault rates of the network between two nodes.
     *
     * @param delayNanos the mean message delay
     * @param dropRate the share of messages that are lost
     * @param duplicateRate the share that is duplicated
     * @param stragglerRate the share that is delayed much longer, and so reordered
     * @param disconnectRate the share after which the connection breaks
     */
    public record NetworkFaults(
            long delayNanos,
            double dropRate,
            double duplicateRate,
            double stragglerRate,
            double disconnectRate) {

        /** No faults, and short delays. */
        public static final NetworkFaults NONE = new NetworkFaults(MILLIS / 2, 0, 0, 0, 0);
    }

    /**
     * The rates of node and disk failures.
     *
     * @param failureIntervalNanos the mean time between failures; 0 for none
     * @param corruptionIntervalNanos the mean time between corrupted records; 0 for none
     * @param wipeIntervalNanos the mean time between lost disks; 0 for none
     * @param crashRate the share of a node's writes that are soon followed by a crash, while they
     *     are in flight or syncing
     * @param maxDowntimeNanos the maximum downtime of a node
     */
    public record NodeFailures(
            long failureIntervalNanos,
            long corruptionIntervalNanos,
            long wipeIntervalNanos,
            double crashRate,
            long maxDowntimeNanos) {

        /** No failures. */
        public static final NodeFailures NONE = new NodeFailures(0, 0, 0, 0, MILLIS);
    }

    /**
     * The hint and repair settings of the nodes.
     *
     * @param hints the hinted handoff settings
     * @param maxHintBytes the maximum size of a shard's hints for one target
     * @param repair the settings for anti-entropy repair and for purging tombstones
     * @param budgetBytesPerSecond a shard's repair budget per second, or 0 for a rate that does not
     *     affect clients
     */
    public record RepairConfig(
            HintSettings hints,
            long maxHintBytes,
            RepairSettings repair,
            long budgetBytesPerSecond) {

        static final RepairSettings ROUNDS_ON_DEMAND = new RepairSettings(false, 3_600_000, 20_000);

        /** Default hint settings, with anti-entropy repair only on demand. */
        public static final RepairConfig DEFAULT =
                new RepairConfig(HintSettings.DEFAULT, 1L << 20, ROUNDS_ON_DEMAND, 0);

        /** Hinted handoff is disabled. */
        public static final RepairConfig WITHOUT_HINTS =
                new RepairConfig(new HintSettings(false, 1), 1L << 20, ROUNDS_ON_DEMAND, 0);
    }

    /**
     * Derives a scenario from a seed. If {@code nodes} or {@code shards} is 0, that number is also
     * derived from the seed.
     */
    public static Scenario of(long seed, int nodes, int shards, PlantedFault fault) {
        SplittableRandom random = new SplittableRandom(seed);
        int members = nodes > 0 ? nodes : random.nextInt(3, 7);
        int partitions = 1 << random.nextInt(2, 5);
        int uniformShards = List.of(0, 1, 2, 4).get(random.nextInt(4));
        List<Integer> shardCounts = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            int nodeShards = List.of(1, 2, 4).get(random.nextInt(3));
            shardCounts.add(shards > 0 ? shards : uniformShards > 0 ? uniformShards : nodeShards);
        }
        // A long run gives tombstones time to be purged, and hints time to expire.
        boolean isLongRun = random.nextInt(5) == 0;
        Scenario withoutConsensus =
                new Scenario(
                        seed,
                        ring(members, partitions, random),
                        shardCounts,
                        keys(isLongRun ? random.nextInt(6, 20) : random.nextInt(1, 7)),
                        isLongRun ? random.nextInt(2, 5) : random.nextInt(2, 9),
                        isLongRun ? random.nextInt(80, 160) : random.nextInt(80, 320),
                        (isLongRun ? random.nextLong(1_500, 4_000) : random.nextLong(2, 60))
                                * MILLIS,
                        random.nextInt(4) == 0 ? random.nextInt(2, 5) : 4_096,
                        random.nextInt(5) == 0 ? random.nextInt(2, 6) : 100,
                        drawNetworkFaults(random),
                        drawNodeFailures(random, isLongRun),
                        LatencyModel.VARIED,
                        drawRepairConfig(random),
                        MembershipChurn.NONE,
                        fault);
        // Only nodes without consensus can be rolled back unnoticed, because Paxos relies on its
        // promises.
        VersionPlan versions = VersionPlan.of(seed);
        boolean hasUnnoticedRollbacks =
                versions.equals(VersionPlan.LATEST)
                        && withoutConsensus.nodeFailures.wipeIntervalNanos() > 0
                        && random.nextBoolean();
        return hasUnnoticedRollbacks
                ? withoutConsensus
                : withoutConsensus.with(MembershipChurn.fixedRing(versions));
    }

    /**
     * A scenario in which nodes are often down, so that hints often hold the only copy of a write.
     * It quickly exposes bugs that other scenarios rarely hit.
     */
    static Scenario withFrequentOutages(long seed, PlantedFault fault) {
        SplittableRandom random = new SplittableRandom(seed);
        int members = random.nextInt(4, 7);
        return new Scenario(
                seed,
                ring(members, FIXED_PARTITIONS, random),
                Collections.nCopies(members, 1),
                keys(4),
                6,
                300,
                10 * MILLIS,
                4_096,
                100,
                NetworkFaults.NONE,
                new NodeFailures(60 * MILLIS, 60 * MILLIS, 0, 0.05, 1_500 * MILLIS),
                LatencyModel.VARIED,
                new RepairConfig(
                        new HintSettings(true, random.nextLong(50, 500)),
                        RepairConfig.DEFAULT.maxHintBytes(),
                        RepairConfig.ROUNDS_ON_DEMAND,
                        0),
                MembershipChurn.NONE,
                fault);
    }

    /** A scenario with the given number of ring changes while clients send requests. */
    public static Scenario withRingChanges(long seed, int changes, PlantedFault fault) {
        return withRingChanges(seed, changes, fault, LogProtocol.PAXOS);
    }

    /** A scenario with ring changes, whose metadata log uses the given consensus protocol. */
    public static Scenario withRingChanges(
            long seed, int changes, PlantedFault fault, LogProtocol log) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x7E_11);
        int members = random.nextInt(3, 6);
        int partitions = 1 << random.nextInt(2, 5);
        List<Integer> shards = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            shards.add(List.of(1, 2, 4).get(random.nextInt(3)));
        }
        NodeFailures nodeFailures = drawNodeFailures(random, false);
        return new Scenario(
                seed,
                ring(members, partitions, random),
                shards,
                keys(random.nextInt(3, 12)),
                random.nextInt(2, 6),
                100,
                random.nextLong(50, 500) * MILLIS,
                4_096,
                100,
                drawNetworkFaults(random),
                new NodeFailures(
                        5 * nodeFailures.failureIntervalNanos(),
                        5 * nodeFailures.corruptionIntervalNanos(),
                        5 * nodeFailures.wipeIntervalNanos(),
                        nodeFailures.crashRate() / 5,
                        nodeFailures.maxDowntimeNanos()),
                LatencyModel.VARIED,
                drawRepairConfig(random),
                MembershipChurn.draw(random, changes, log, VersionPlan.of(seed)),
                fault);
    }

    /**
     * A four-node cluster whose only node failures and ring changes are those of a {@code
     * RingChangeScript}.
     */
    public static Scenario forScript(long seed, int clients, int maxDriftPpm, PlantedFault fault) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x91_07);
        return new Scenario(
                seed,
                ring(4, FIXED_PARTITIONS, null),
                List.of(1, 2, 1, 2),
                keys(6),
                clients,
                40 * clients,
                50 * MILLIS,
                4_096,
                100,
                new NetworkFaults(random.nextLong(MILLIS / 5, 4 * MILLIS), 0, 0, 0.01, 0),
                NodeFailures.NONE,
                LatencyModel.VARIED,
                RepairConfig.DEFAULT,
                MembershipChurn.onDemand(MembershipChurn.SHORT_LEASES, maxDriftPpm),
                fault);
    }

    /**
     * Returns a copy with further regions of three or four nodes. If the ring can change, there is
     * also a region of standbys.
     *
     * @param regionCount the number of regions with replicas, including the home region
     */
    public Scenario withRegions(int regionCount) {
        SplittableRandom random = new SplittableRandom(seed ^ 0x4E_610);
        List<Member> members = new ArrayList<>(ring.members());
        List<Integer> shardCounts = new ArrayList<>(shards);
        int lastRegion = churn.ringChangeCount() > 0 ? regionCount : regionCount - 1;
        for (int region = 1; region <= lastRegion; region++) {
            for (int number = random.nextInt(3) == 0 ? 4 : 3; number > 0; number--) {
                NodeId id = new NodeId("r" + region + "n" + number);
                int weight = region < regionCount ? random.nextInt(1, 3) : 0;
                members.add(new Member(id, "zone-" + number % 2, weight, "region-" + region));
                shardCounts.add(random.nextInt(1, 3));
            }
        }
        return copy(
                Ring.initial(members, ring.partitioner().partitions()),
                shardCounts,
                keys,
                networkFaults,
                nodeFailures,
                repairConfig,
                churn);
    }

    /** Returns a copy with other numbers of members and keys. */
    public Scenario withSize(int members, int keyCount) {
        return with(ring(members, FIXED_PARTITIONS, new SplittableRandom(seed)), keys(keyCount));
    }

    /** Returns a copy with this ring and these keys. Every other member has two shards. */
    Scenario with(Ring newRing, List<Key> newKeys) {
        return copy(
                newRing,
                IntStream.range(0, newRing.members().size()).mapToObj(i -> 1 + i % 2).toList(),
                newKeys,
                networkFaults,
                nodeFailures,
                repairConfig,
                churn);
    }

    Scenario with(MembershipChurn newChurn) {
        return copy(ring, shards, keys, networkFaults, nodeFailures, repairConfig, newChurn);
    }

    Scenario with(RepairConfig newConfig) {
        return copy(ring, shards, keys, networkFaults, nodeFailures, newConfig, churn);
    }

    /** Whether any initial member is outside the home region. */
    public boolean hasRegions() {
        return !ring.members().stream().allMatch(Member::isInHomeRegion);
    }

    /** Returns a copy without network faults or node failures. */
    public Scenario withoutFailures() {
        return copy(ring, shards, keys, NetworkFaults.NONE, NodeFailures.NONE, repairConfig, churn);
    }

    private Scenario copy(
            Ring newRing,
            List<Integer> newShards,
            List<Key> newKeys,
            NetworkFaults newFaults,
            NodeFailures newFailures,
            RepairConfig newConfig,
            MembershipChurn newChurn) {
        return new Scenario(
                seed,
                newRing,
                newShards,
                newKeys,
                clients,
                requests,
                thinkTimeNanos,
                maxRequestsInFlight,
                maxSiblings,
                newFaults,
                newFailures,
                latency,
                newConfig,
                newChurn,
                fault);
    }

    /**
     * A scenario for transcript tests, with no random clients, no failures and constant latencies.
     */
    static Scenario forTranscript(int nodes, boolean hints) {
        return forTranscript(nodes, hints ? RepairConfig.DEFAULT : RepairConfig.WITHOUT_HINTS);
    }

    /** A scenario for transcript tests, with the given hint and repair settings. */
    static Scenario forTranscript(int nodes, RepairConfig repairConfig) {
        return new Scenario(
                0,
                ring(nodes, Math.max(FIXED_PARTITIONS, Integer.highestOneBit(2 * nodes - 1)), null),
                Collections.nCopies(nodes, 1),
                keys(TRANSCRIPT_KEYS),
                0,
                0,
                0,
                4_096,
                100,
                NetworkFaults.NONE,
                NodeFailures.NONE,
                LatencyModel.STEADY,
                repairConfig,
                MembershipChurn.NONE,
                PlantedFault.NONE);
    }

    private static RepairConfig drawRepairConfig(SplittableRandom random) {
        HintSettings hints =
                switch (random.nextInt(5)) {
                    case 0 -> RepairConfig.WITHOUT_HINTS.hints();
                    case 1, 2 -> HintSettings.DEFAULT;
                    default -> new HintSettings(true, random.nextLong(50, 3_000));
                };
        long bytes =
                random.nextInt(3) > 0
                        ? RepairConfig.DEFAULT.maxHintBytes()
                        : random.nextLong(2_000);
        boolean periodicRepair = random.nextInt(4) > 0;
        long interval = random.nextLong(1_000, 15_000);
        return new RepairConfig(
                hints,
                bytes,
                new RepairSettings(periodicRepair, interval, TOMBSTONE_MIN_AGE_MILLIS),
                0);
    }

    private static NetworkFaults drawNetworkFaults(SplittableRandom random) {
        return random.nextInt(6) == 0
                ? NetworkFaults.NONE
                : new NetworkFaults(
                        random.nextLong(MILLIS / 5, 20 * MILLIS),
                        drawRate(random, 0.1),
                        drawRate(random, 0.1),
                        drawRate(random, 0.1),
                        drawRate(random, 0.01));
    }

    private static NodeFailures drawNodeFailures(SplittableRandom random, boolean isLongRun) {
        return random.nextInt(8) == 0
                ? NodeFailures.NONE
                : new NodeFailures(
                        random.nextLong(50, 1_500)
                                * (isLongRun ? LONG_RUN_FAILURE_INTERVAL_FACTOR : 1)
                                * MILLIS,
                        random.nextBoolean()
                                ? 0
                                : random.nextLong(20, 1_000)
                                        * (isLongRun ? LONG_RUN_FAILURE_INTERVAL_FACTOR : 1)
                                        * MILLIS,
                        random.nextInt(3) > 0 ? 0 : random.nextLong(200, 5_000) * MILLIS,
                        drawRate(random, 0.05),
                        (random.nextInt(4) > 0 ? 3_000 : 20_000) * MILLIS);
    }

    private static double drawRate(SplittableRandom random, double maxRate) {
        return random.nextBoolean() ? 0 : random.nextDouble() * maxRate;
    }

    /**
     * Creates a ring with random zones and weights or, if {@code random} is null, with equal
     * members in one zone.
     */
    private static Ring ring(int members, int partitions, @Nullable SplittableRandom random) {
        int zones = random == null || random.nextBoolean() ? 1 : random.nextInt(2, 4);
        int maxWeight = random == null || random.nextBoolean() ? 1 : 4;
        return Ring.initial(
                IntStream.rangeClosed(1, members)
                        .mapToObj(number -> {
                            int weight =
                                    random == null || maxWeight == 1
                                            ? 1
                                            : random.nextInt(1, maxWeight + 1);
                            NodeId id = new NodeId("n" + number);
                            return new Member(id, "zone-" + number % zones, weight);
                        })
                        .toList(),
                partitions);
    }

    private static List<Key> keys(int count) {
        return IntStream.range(0, count)
                .mapToObj(number ->
                        Key.of("b" + number % 2, ("k" + number).getBytes(StandardCharsets.UTF_8)))
                .toList();
    }

    /**
     * How many entries a context may keep for actors that wrote none of the current siblings. It is
     * 1 for even seeds, to exercise pruning.
     */
    public int maxPrunableContextEntries() {
        return seed % 2 == 0 ? 1 : Purge.MAX_RETAINED_PRUNABLE_ENTRIES;
    }

    /**
     * Whether clients pause long enough for tombstones to be purged and hints to expire during the
     * run.
     */
    public boolean isLongRun() {
        return thinkTimeNanos > 1_000 * MILLIS;
    }

    /** The nodes, in the order of the ring's members. */
    public List<NodeId> nodes() {
        return ring.members().stream().map(Member::id).toList();
    }

    /**
     * Whether clients send several requests at once, which then share their messages. A low limit
     * on requests would only shed them.
     */
    public boolean sendsInGroups() {
        return Math.floorMod(seed, 8) == 7 && maxRequestsInFlight > MAX_GROUP_SIZE;
    }
}
