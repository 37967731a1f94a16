package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import java.util.EnumSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Every branch that is worth an {@link Event} must have run, or the simulator is not as hard on the
 * node as it should be.
 */
@Tag("ci")
class CoverageTest {

    private static final int SEEDS = 300;

    /**
     * Takes 65,536 forwarded writes within a minute: {@code ForwardedRequestsTest} sees it; or more
     * members, or a relay with more to do: {@code GossiperTest} sees it; or a word that comes too
     * late: {@code RepairTest}; or values that expire: {@code ExpirySimulationTest}; or maps:
     * {@code MapSimulationTest}.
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

    /** Runs that change the ring see to it. */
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

    /** {@link StrongKeysSimulationTest} sees to it. */
    static final Set<Event> STRONG_KEY_EVENTS =
            EnumSet.range(Event.STRONG_ROUND, Event.SNAPSHOT_LOCKED_KEYS);

    /** Cannot come of a correct history: the faults see it. */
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
        assertThat(missingFailures).as("what the simulator never did to a cluster").isEmpty();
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
        assertThat(missingFailures)
                .as("what the simulator never did to a changing cluster")
                .isEmpty();
    }

    @Test
    void nodesDetectContradictoryReplicas() {
        Simulation.Result result =
                Simulation.run(Scenario.of(1, 0, 0, PlantedFault.MERGES_BY_WALL_CLOCK));

        assertThat(result.eventCounts().keySet()).containsAll(PLANTED_FAULT_EVENTS);
        assertThat(result.violated(Rule.NO_NODE_BREAKS)).isTrue();
    }
}
