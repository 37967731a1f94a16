package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.ring.golden.ExposingSeed;
import coterie.simulator.check.CoverageEvent;
import coterie.simulator.check.Rule;
import coterie.simulator.run.Simulation;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the simulation reaches every code path that records an {@link Event}. */
@Tag("ci")
class CoverageTest {

    private static final int SEEDS = 300;

    /**
     * Events that need conditions which these runs lack: 65,536 forwarded writes within a minute
     * ({@code ForwardedRequestsTest}), more members or a busy relay ({@code GossiperTest}), a late
     * message ({@code RepairTest}), expiring values ({@code ExpirySimulationTest}), dozens of
     * resends ({@code ResentWritesTest}), maps ({@code MapSimulationTest}), an outdated copy
     * ({@code MissedPurgeTest}), or an older release ({@code RollbackGuardTest}).
     */
    private static final Set<Event> COVERED_BY_OTHER_TESTS =
            EnumSet.of(
                    Event.FORWARD_REPLY_EVICTED,
                    Event.RUMOURS_DEFERRED,
                    Event.RELAY_REFUSED,
                    Event.PURGE_REJECTED,
                    Event.RECORD_EXPIRED,
                    Event.REGISTER_EXPIRED,
                    Event.COUNTER_TOTALS_FOLDED,
                    Event.CANCELLATION_OMITTED,
                    Event.OLD_COPY_ACCEPTED,
                    Event.OLD_COPY_UNCHECKED);

    /** Covered by runs with ring changes. */
    private static final Set<Event> RING_CHANGE_EVENTS =
            EnumSet.of(
                    Event.HINT_REROUTED,
                    Event.REPLICA_TRANSFER_COMPLETED,
                    Event.FETCH_TRIED_NEXT,
                    Event.RECORD_HANDED_OVER,
                    Event.RECORD_DROPPED,
                    Event.STALE_EPOCH_REJECTED,
                    Event.LEASE_MISSING,
                    Event.REPLANNED);

    /** Covered by {@link StrongKeysSimulationTest}. */
    static final Set<Event> STRONG_KEY_EVENTS =
            EnumSet.range(Event.STRONG_ROUND, Event.SNAPSHOT_LOCKED_KEYS);

    /** Impossible in a correct run, and so covered by a planted fault. */
    private static final Set<Event> PLANTED_FAULT_EVENTS = EnumSet.of(Event.REPLICAS_DIVERGED);

    @Test
    void fixedSeedsProduceEveryEvent() {
        Set<Event> events = EnumSet.allOf(Event.class);
        events.removeAll(COVERED_BY_OTHER_TESTS);
        events.removeAll(RING_CHANGE_EVENTS);
        events.removeAll(STRONG_KEY_EVENTS);
        events.removeAll(PLANTED_FAULT_EVENTS);

        assertReached(
                "event.",
                seed -> Scenario.of(seed, 0, 0, PlantedFault.NONE),
                events,
                EnumSet.allOf(CoverageEvent.class));
    }

    @Test
    void fixedSeedsProduceEveryRingChangeEvent() {
        assertReached(
                "ring-change-event.",
                seed -> Scenario.withRingChanges(seed, 4, PlantedFault.NONE),
                RING_CHANGE_EVENTS,
                EnumSet.of(CoverageEvent.DISK_LOST, CoverageEvent.RECORD_CORRUPTED));
    }

    private static void assertReached(
            String prefix,
            LongFunction<Scenario> scenarios,
            Set<Event> events,
            Set<CoverageEvent> failures) {
        Map<Long, Simulation.Result> results = new HashMap<>();
        LongFunction<Simulation.Result> run =
                seed -> results.computeIfAbsent(seed, _ -> Simulation.run(scenarios.apply(seed)));
        for (Enum<?> wanted : Stream.<Enum<?>>concat(events.stream(), failures.stream()).toList()) {
            ExposingSeed.find(
                    prefix + wanted.name(),
                    SEEDS,
                    seed -> reachedIn(run.apply(seed)).contains(wanted),
                    seed -> assertThat(run.apply(seed).violations()).isEmpty());
        }
    }

    private static Set<Enum<?>> reachedIn(Simulation.Result result) {
        Set<Enum<?>> reached = new HashSet<>(result.eventCounts().keySet());
        reached.addAll(result.coverageEvents());
        return reached;
    }

    @Test
    void nodesDetectContradictoryReplicas() {
        Simulation.Result result =
                Simulation.run(Scenario.of(1, 0, 0, PlantedFault.MERGES_BY_WALL_CLOCK));

        assertThat(result.eventCounts().keySet()).containsAll(PLANTED_FAULT_EVENTS);
        assertThat(result.violated(Rule.NO_NODE_BREAKS)).isTrue();
    }
}
