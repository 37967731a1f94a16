package coterie.features.strong.register;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.testkit.Seeds;
import coterie.features.strong.register.Linearizability.ModelOperation;
import coterie.features.strong.register.RegisterFault.Profile;
import coterie.ring.golden.ExposingSeed;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/**
 * Tests that registers stay linearizable under random failures, and that each injected fault breaks
 * linearizability.
 */
class RegisterSimulationTest {

    private static final Seeds SEEDS = new Seeds(0, 19);
    private static final Seeds CI_SEEDS = SEEDS.nextRangeEndingAt(99);
    private static final int MANY_SEEDS = 8_000;

    /** Enough seeds to detect every fault. */
    private static final int MAX_SEEDS = 200_000;

    private static void assertLinearizable(Profile profile, Seeds seeds) {
        long responses = 0;
        for (int replicaCount : new int[] {3, 5}) {
            for (long seed : seeds) {
                RegisterSchedule schedule = new RegisterSchedule(seed, replicaCount, profile, null);
                assertThat(schedule.run())
                        .as("seed %d of %s with %d replicas", seed, profile, replicaCount)
                        .isEmpty();
                responses += schedule.cluster.clients.responseCount();
            }
        }
        if (seeds.isStandard()) {
            assertThat(responses).as("requests with a response").isGreaterThan(8 * seeds.count());
        }
    }

    @ParameterizedTest
    @EnumSource(Profile.class)
    void historiesAreLinearizable(Profile profile) {
        assertLinearizable(profile, SEEDS);
    }

    @Tag("ci")
    @ParameterizedTest
    @EnumSource(Profile.class)
    void historiesAreLinearizableForCiSeeds(Profile profile) {
        assertLinearizable(profile, CI_SEEDS);
    }

    @Tag("long")
    @Tag("strong-keys")
    @ParameterizedTest
    @EnumSource(Profile.class)
    void historiesAreLinearizableForManySeeds(Profile profile) {
        assertLinearizable(profile, Seeds.fromPropertyOrFirst(MANY_SEEDS));
    }

    private static boolean isDetected(RegisterFault fault, long seed) {
        return !new RegisterSchedule(seed, 3, fault.profile(), fault).run().isEmpty();
    }

    @ParameterizedTest
    @EnumSource(value = RegisterFault.class, names = "DEPARTED_SOURCE", mode = Mode.EXCLUDE)
    void everyInjectedFaultIsDetected(RegisterFault fault) {
        ExposingSeed.find(
                "register." + fault.name(),
                MAX_SEEDS,
                seed -> isDetected(fault, seed),
                seed -> {
                    for (boolean hasVolatilePromises : new boolean[] {false, true}) {
                        RegisterSchedule schedule =
                                new RegisterSchedule(seed, 3, fault.profile(), null);
                        schedule.cluster.hasVolatilePromises = hasVolatilePromises;
                        assertThat(schedule.run()).isEmpty();
                    }
                });
    }

    /**
     * Node 0 leaves the replica set with a value, which is then deleted and purged. A new replica
     * that accepted a copy from node 0 would resurrect the value. This is scripted, because no
     * known random schedule does it.
     */
    private static boolean resurrectsDeletedValue(@Nullable RegisterFault fault) {
        RegisterCluster cluster =
                new RegisterCluster(List.of(0, 1, 2), new int[5], new int[] {1, 1, 1, 1, 1}, fault);
        ManualSchedule schedule = new ManualSchedule(cluster);
        schedule.runRequest(1, 4, ModelOperation.PutIfAbsent.PUT_IF_ABSENT, Set.of(0, 1, 2));
        schedule.changeRing(List.of(1, 2, 3), Map.of(3, List.of(1, 2), 1, List.of(2)));
        schedule.runRequest(2, 1, ModelOperation.Delete.DELETE, Set.of(1, 2, 3));
        schedule.deliverAll(() -> cluster.nodes.get(1).purgeTombstone("x"));
        cluster.beginRingChange(List.of(1, 2, 4));
        schedule.advanceAllEpochs();
        schedule.deliverAll(() -> cluster.nodes.get(0).sendCopy(4, "x"));
        schedule.runRequest(3, 3, ModelOperation.Read.READ, Set.of(1, 3, 4));
        assertThat(cluster.clients.hasResponse(3)).isTrue();
        return !Linearizability.isLinearizable(cluster.clients.history("x"));
    }

    @Test
    void copyFromAFormerReplicaWouldResurrectADeletedValue() {
        assertThat(resurrectsDeletedValue(RegisterFault.DEPARTED_SOURCE)).isTrue();
        assertThat(resurrectsDeletedValue(null)).isFalse();
    }

    /** Plays a schedule step by step. */
    private record ManualSchedule(RegisterCluster cluster) {

        void runRequest(
                long id, int nodeIndex, ModelOperation operation, Set<Integer> participants) {
            cluster.runRequest(id, nodeIndex, "x", operation, participants, false);
            cluster.takeOutgoing();
        }

        void deliverAll(Runnable action) {
            action.run();
            for (List<SimulatedMessage> messages = cluster.takeOutgoing();
                    !messages.isEmpty();
                    messages = cluster.takeOutgoing()) {
                messages.forEach(cluster::deliver);
            }
        }

        void advanceAllEpochs() {
            for (int node = 0; node < cluster.nodes.size(); node++) {
                while (cluster.advanceEpoch(node)) {
                    cluster.takeOutgoing();
                }
            }
        }

        void changeRing(List<Integer> next, Map<Integer, List<Integer>> sources) {
            cluster.beginRingChange(next);
            advanceAllEpochs();
            sources.forEach((node, nodeSources) ->
                    nodeSources.forEach(from -> deliverAll(() -> cluster.fetch(node, from))));
            for (int i = 0; i < 2; i++) {
                assertThat(cluster.advanceRingChange()).isTrue();
                advanceAllEpochs();
            }
        }
    }

    @Test
    void sameSeedProducesTheSameHistory() {
        RegisterSchedule first = new RegisterSchedule(7, 3, Profile.ALL_FAILURES, null);
        RegisterSchedule second = new RegisterSchedule(7, 3, Profile.ALL_FAILURES, null);
        first.run();
        second.run();

        assertThat(first.cluster.clients.history("x"))
                .isEqualTo(second.cluster.clients.history("x"))
                .isNotEmpty();
    }
}
