package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the simulation reaches every code path that records an {@link Event}. */
@Tag("ci")
class CoverageTest {

    private static final int SEEDS = 300;

    /**
     * Events that need conditions which these runs lack: 65,536 forwarded writes within a minute
     * ({@code ForwardedRequestsTest}), more members or a busy relay ({@code GossiperTest}), a late
     * message ({@code RepairTest}), expiring values ({@code ExpirySimulationTest}), or maps ({@code
     * MapSimulationTest}).
     */
    private static final Set<Event> COVERED_BY_OTHER_TESTS =
            EnumSet.of(
                    Event.FORWARD_REPLY_EVICTED,
                    Event.RUMOURS_DEFERRED,
                    Event.RELAY_REFUSED,
                    Event.PURGE_REJECTED,
                    Event.RECORD_EXPIRED,
                    Event.REGISTER_EXPIRED,
                    Event.COUNTER_TOTALS_FOLDED);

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
        Set<Event> missingEvents = EnumSet.allOf(Event.class);
        missingEvents.removeAll(COVERED_BY_OTHER_TESTS);
        missingEvents.removeAll(RING_CHANGE_EVENTS);
        missingEvents.removeAll(STRONG_KEY_EVENTS);
        missingEvents.removeAll(PLANTED_FAULT_EVENTS);
        Set<CoverageEvent> missingFailures = EnumSet.allOf(CoverageEvent.class);
        for (long seed = 1;
                seed <= SEEDS && !(missingEvents.isEmpty() && missingFailures.isEmpty());
                seed++) {
            Simulation.Result result = Simulation.run(Scenario.of(seed, 0, 0, PlantedFault.NONE));
            missingEvents.removeAll(result.eventCounts().keySet());
            missingFailures.removeAll(result.coverageEvents());
        }

        assertThat(missingEvents).isEmpty();
        assertThat(missingFailures).as("failures that were never injected").isEmpty();
    }

    @Test
    void fixedSeedsProduceEveryRingChangeEvent() {
        Set<Event> missingEvents = EnumSet.copyOf(RING_CHANGE_EVENTS);
        Set<CoverageEvent> missingFailures =
                EnumSet.of(CoverageEvent.DISK_LOST, CoverageEvent.RECORD_CORRUPTED);
        for (long seed = 1;
                seed <= SEEDS && !(missingEvents.isEmpty() && missingFailures.isEmpty());
                seed++) {
            Simulation.Result result =
                    Simulation.run(Scenario.withRingChanges(seed, 4, PlantedFault.NONE));
            missingEvents.removeAll(result.eventCounts().keySet());
            missingFailures.removeAll(result.coverageEvents());
        }

        assertThat(missingEvents).isEmpty();
        assertThat(missingFailures).as("failures never injected during ring changes").isEmpty();
    }

    @Test
    void nodesDetectContradictoryReplicas() {
        Simulation.Result result =
                Simulation.run(Scenario.of(1, 0, 0, PlantedFault.MERGES_BY_WALL_CLOCK));

        assertThat(result.eventCounts().keySet()).containsAll(PLANTED_FAULT_EVENTS);
        assertThat(result.violated(Rule.NO_NODE_BREAKS)).isTrue();
    }
}
