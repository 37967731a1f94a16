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
    private static final Set<Event> SEEN_ELSEWHERE =
            EnumSet.of(
                    Event.FORWARD_FORGOTTEN,
                    Event.RUMOURS_HELD_BACK,
                    Event.RELAY_REFUSED,
                    Event.DROP_REFUSED,
                    Event.RECORD_EXPIRED,
                    Event.REGISTER_EXPIRED,
                    Event.TOTALS_FOLDED);

    /** Runs that change the ring see to it. */
    private static final Set<Event> OF_CHANGES =
            EnumSet.of(
                    Event.HINT_REROUTED,
                    Event.REPLICA_MADE,
                    Event.FETCH_TRIED_NEXT,
                    Event.RECORD_HANDED_OVER,
                    Event.RECORD_DROPPED,
                    Event.OTHER_EPOCH_REFUSED,
                    Event.LEASE_MISSING,
                    Event.REPLANNED);

    /** {@link StrongKeysSimulationTest} sees to it. */
    static final Set<Event> OF_STRONG_KEYS =
            EnumSet.range(Event.STRONG_ROUND, Event.SNAPSHOT_HELD_KEYS);

    /** Cannot come of a correct history: the faults see it. */
    private static final Set<Event> SEEN_WITH_FAULTS = EnumSet.of(Event.REPLICAS_DIVERGED);

    @Test
    void everyMarkIsHitOverTheFixedSeeds() {
        Set<Event> unseen = EnumSet.allOf(Event.class);
        unseen.removeAll(SEEN_ELSEWHERE);
        unseen.removeAll(OF_CHANGES);
        unseen.removeAll(OF_STRONG_KEYS);
        unseen.removeAll(SEEN_WITH_FAULTS);
        Set<CoverageEvent> spared = EnumSet.allOf(CoverageEvent.class);
        for (long seed = 1; seed <= SEEDS && !(unseen.isEmpty() && spared.isEmpty()); seed++) {
            Simulation.Result result = Simulation.run(Scenario.of(seed, 0, 0, PlantedFault.NONE));
            unseen.removeAll(result.marks().keySet());
            spared.removeAll(result.mishaps());
        }

        assertThat(unseen).isEmpty();
        assertThat(spared).as("what the simulator never did to a cluster").isEmpty();
    }

    @Test
    void everyMarkOfAChangeIsHitOverTheFixedSeeds() {
        Set<Event> unseen = EnumSet.copyOf(OF_CHANGES);
        Set<CoverageEvent> spared =
                EnumSet.of(CoverageEvent.DISK_LOST, CoverageEvent.RECORD_ROTTED);
        for (long seed = 1; seed <= SEEDS && !(unseen.isEmpty() && spared.isEmpty()); seed++) {
            Simulation.Result result =
                    Simulation.run(Scenario.ofChanges(seed, 4, PlantedFault.NONE));
            unseen.removeAll(result.marks().keySet());
            spared.removeAll(result.mishaps());
        }

        assertThat(unseen).isEmpty();
        assertThat(spared).as("what the simulator never did to a changing cluster").isEmpty();
    }

    @Test
    void aHistoryThatCannotBeIsNoticed() {
        Simulation.Result result =
                Simulation.run(Scenario.of(1, 0, 0, PlantedFault.MERGES_BY_WALL_CLOCK));

        assertThat(result.marks().keySet()).containsAll(SEEN_WITH_FAULTS);
        assertThat(result.broke(Rule.NO_NODE_BREAKS)).isTrue();
    }
}
