package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Condition;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.status.Lag;
import coterie.cluster.status.LagReport;
import coterie.cluster.testkit.Seeds;
import coterie.ring.NodeId;
import coterie.simulator.run.NetworkPartitions;
import coterie.storage.testkit.SimulatedShard;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** As soon as no member lags, each region has every acknowledged write. No periodic repair runs. */
@Tag("ci")
class RegionLagTest {

    @Test
    void writesOfAllKindsLagUntilTheyHaveCrossedTheLink() {
        Regions regions = new Regions(true);
        regions.isolateEast();
        for (int i = 0; i < 50; i++) {
            assertThat(regions.writeStrong(regions.home.getFirst())).isTrue();
        }
        assertThat(regions.writeOrdinary(regions.east.getFirst())).isTrue();
        assertThat(regions.changeMetadata(regions.home.getFirst())).isTrue();
        regions.advanceMillis(30_000);

        assertThat(regions.lags())
                .filteredOn(lag -> lag.millis() >= 29_000)
                .extracting(Lag::kind)
                .contains(Lag.Kind.STRONG, Lag.Kind.RECORDED, Lag.Kind.METADATA);
        regions.healAndCheck(10_000);
    }

    @Test
    void lagSurvivesACrashOfAllNodesThatKnewOfIt() {
        for (Lag.Kind kind : List.of(Lag.Kind.STRONG, Lag.Kind.ORDINARY, Lag.Kind.METADATA)) {
            Regions regions = new Regions(true);
            Machine machine = regions.home.getFirst();
            regions.cutLink();
            assertThat(
                            switch (kind) {
                                case STRONG -> regions.writeStrong(machine);
                                case ORDINARY, RECORDED -> regions.writeOrdinary(machine);
                                case METADATA -> regions.changeMetadata(machine);
                            })
                    .isTrue();

            regions.restart(regions.home);

            assertThat(regions.lags()).extracting(Lag::kind).contains(kind);
            regions.healAndCheck(20_000);
        }
    }

    @Test
    void writeThatOnlyAFallbackHasCrossesTheLinkAfterItsHintIsDelivered() {
        Regions regions = new Regions(true);
        List<NodeId> primaries =
                regions.cluster.primaries(TwoRegions.key("k" + regions.writeCount), 3);
        Map<Boolean, List<Machine>> byRole =
                regions.home.stream()
                        .collect(
                                Collectors.partitioningBy(
                                        machine -> primaries.contains(machine.id())));
        Machine coordinator = byRole.get(true).getFirst();
        Machine fallback = byRole.get(false).getFirst();
        byRole.get(true).subList(1, 3).forEach(Machine::crash);
        regions.advanceMillis(10_000);
        regions.cutLink();
        assertThat(regions.writeOrdinary(coordinator)).isTrue();
        coordinator.crash();
        coordinator.wipe(IntStream.range(0, coordinator.shardCount()).boxed().toList());
        regions.cluster.network().heal();
        // The hint arrives only after the comparisons that follow the restarts.
        List<SimulatedShard> shards = fallback.process().shards();
        shards.forEach(shard -> shard.rejectReads(() -> true));
        regions.home.forEach(Machine::start);
        regions.advanceMillis(30_000);
        shards.forEach(shard -> shard.rejectReads(() -> false));

        regions.healAndCheck(60_000);
    }

    @Test
    void aWriteBypassesAHungDiskAlthoughTheOtherRegionIsUnreachable() {
        Regions regions = new Regions(true);
        regions.isolateEast();
        Machine sick = regions.globalPrimaries("x").getFirst();
        regions.put(sick, "x", Quorum.Kind.LOCAL);
        IntStream.range(0, sick.shardCount()).forEach(sick::hangDisk);
        // This write occupies the storage writer.
        regions.put(sick, "x", Quorum.Kind.LOCAL);
        long start = regions.cluster.scheduler().now();

        assertThat(regions.put(sick, "x", Quorum.Kind.LOCAL))
                .isInstanceOf(WriteOutcome.Written.class);
        assertThat(regions.cluster.scheduler().now() - start).isLessThan(300 * Scenario.MILLIS);
    }

    @Test
    void regionLagsWithoutHintsToo() {
        Regions regions = new Regions(false);
        regions.isolateEast();
        assertThat(regions.writeOrdinary(regions.home.getFirst())).isTrue();
        regions.advanceMillis(6_000);

        regions.healAndCheck(20_000);
    }

    @Test
    void steadyLoadFromBothRegionsIsNoLag() {
        Regions regions = new Regions(true);
        for (int step = 0; step < 100; step++) {
            for (Machine machine : regions.cluster.machines()) {
                Regions.sendStrong(machine, "hot", _ -> {});
                Regions.sendStrong(machine, machine.id() + "-" + step, _ -> {});
                assertThat(regions.writeOrdinary(machine)).isTrue();
            }
            if (step % 10 == 0) {
                assertThat(regions.changeMetadata(regions.home.getFirst())).isTrue();
            }
            regions.advanceMillis(100);
            assertThat(regions.lags()).isEmpty();
        }
    }

    @Test
    void randomCutsAndCrashesHideNoLag() {
        for (long seed : Seeds.fromPropertyOrFirst(5)) {
            SplittableRandom random = new SplittableRandom(seed);
            Regions regions = new Regions(random.nextBoolean());
            List<Machine> machines = regions.cluster.machines();
            for (int step = 0; step < 60; step++) {
                Machine machine = machines.get(random.nextInt(machines.size()));
                switch (random.nextInt(12)) {
                    case 0 -> regions.cutLink();
                    case 1 -> new NetworkPartitions(regions.cluster, random).split();
                    case 2 -> regions.cluster.network().heal();
                    case 3 -> {
                        machine.crash();
                        machine.start();
                    }
                    case 4 -> regions.changeMetadata(machine);
                    case 5, 6, 7 -> regions.writeOrdinary(machine);
                    default -> regions.writeStrong(machine);
                }
                if (step % 20 == 19) {
                    // Afterwards no write is in flight.
                    regions.advanceMillis(TwoRegions.TIMEOUT_NANOS / Scenario.MILLIS + 100);
                    regions.name = "seed " + seed;
                    regions.healAndCheck(60_000);
                }
            }
        }
    }

    /** Records the acknowledged writes. Each has a name of its own. */
    private static final class Regions extends TwoRegions {
        private final List<String> strongKeys = new ArrayList<>();
        private final List<String> ordinaryKeys = new ArrayList<>();
        private final List<String> buckets = new ArrayList<>();
        private int writeCount;
        String name = "script";

        Regions(boolean hasHints) {
            super(new HintSettings(hasHints, 60_000), new RepairSettings(false, 60_000, 15_000));
            cluster.enableStrongKeys();
            // The first write registers the disks.
            assertThat(writeStrong(home.getFirst())).isTrue();
            advanceMillis(20_000);
            assertThat(lags()).isEmpty();
        }

        void cutLink() {
            new NetworkPartitions(cluster, new SplittableRandom(1)).isolateRegion(EAST);
        }

        static void sendStrong(Machine machine, String key, Consumer<Object> listener) {
            StrongRequest.Change change =
                    new StrongRequest.Change(
                            Condition.Always.ALWAYS, new Content("", "value".getBytes(ISO_8859_1)));
            node(machine)
                    .strongKeys()
                    .execute(
                            new StrongRequest(key(key), change, null, TIMEOUT_NANOS),
                            listener::accept);
        }

        boolean writeStrong(Machine machine) {
            String key = "k" + writeCount++;
            return await(listener -> sendStrong(machine, key, listener))
                            instanceof StrongOutcome.Changed
                    && strongKeys.add(key);
        }

        boolean writeOrdinary(Machine machine) {
            String key = "k" + writeCount++;
            return put(machine, key, Quorum.Kind.SLOPPY) instanceof WriteOutcome.Written
                    && ordinaryKeys.add(key);
        }

        boolean changeMetadata(Machine machine) {
            String bucket = "b" + writeCount++;
            Command command = new Command.SetBucket(bucket, BucketProperties.DEFAULT);
            return await(listener ->
                    node(machine).propose(command, TIMEOUT_NANOS, listener::accept))
                            instanceof ProposalResult.Committed
                    && buckets.add(bucket);
        }

        List<Lag> lags() {
            SortedMap<NodeId, LagReport> reports = new TreeMap<>();
            for (Machine machine : cluster.machines()) {
                reports.put(
                        machine.id(),
                        (LagReport)
                                await(listener ->
                                        node(machine)
                                                .repair()
                                                .snapshot(
                                                        status -> listener.accept(status.lag()))));
            }
            return LagReport.combine(reports);
        }

        /** Cuts the link again at the first moment without lag, and examines both regions. */
        void healAndCheck(long maxMillis) {
            cluster.network().heal();
            long deadline = cluster.scheduler().now() + maxMillis * Scenario.MILLIS;
            for (List<Lag> lags = lags(); !lags.isEmpty(); lags = lags()) {
                assertThat(cluster.scheduler().now()).as("%s: %s", name, lags).isLessThan(deadline);
                advanceMillis(20);
            }
            cutLink();
            for (List<Machine> region : List.of(home, east)) {
                assertThat(buckets)
                        .as("%s: buckets", name)
                        .allMatch(bucket ->
                                node(region.getFirst()).metadata().buckets().containsKey(bucket));
                assertThat(ordinaryKeys)
                        .as("%s: ordinary keys", name)
                        .allMatch(key ->
                                region.stream()
                                        .anyMatch(machine ->
                                                !machine.durableRecord(key(key))
                                                        .siblings()
                                                        .isAbsent()));
                assertThat(strongKeys)
                        .as("%s: strong keys", name)
                        .allMatch(key ->
                                region.stream()
                                        .anyMatch(machine -> hasStrongValue(machine, key(key))));
            }
            cluster.network().heal();
        }
    }
}
