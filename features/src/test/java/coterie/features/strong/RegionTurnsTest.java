package coterie.features.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Version;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** The rules of turns, over a proposer at which every conditional write fails. */
class RegionTurnsTest {
    private static final long TIMEOUT_NANOS = 5 * RegionTurns.MAX_TURN_NANOS;

    private final VirtualTime time = new VirtualTime();
    private final RegionTurns turns =
            new RegionTurns(
                    new FakeEnvironment(time, new SplittableRandom(1), (_, _) -> {}),
                    (request, listener) ->
                            listener.accept(
                                    ((StrongRequest.Change) request.action()).condition()
                                                    instanceof Condition.Always
                                            ? new StrongOutcome.Changed(null)
                                            : new StrongOutcome.ConditionFailed(null)));

    private List<StrongOutcome> send(String region, String key, Condition condition, long nanos) {
        List<StrongOutcome> outcomes = new ArrayList<>();
        turns.propose(
                new RegionTurns.Sender(new NodeId(region), region),
                new StrongRequest(
                        Key.of("b", key.getBytes(UTF_8)),
                        new StrongRequest.Change(condition, Tombstone.TOMBSTONE),
                        null,
                        nanos),
                outcomes::add);
        return outcomes;
    }

    private List<StrongOutcome> write(String region) {
        return send(region, "k", Condition.Always.ALWAYS, TIMEOUT_NANOS);
    }

    private void lose(String region, String key) {
        send(region, key, new Condition.Unchanged(new Version(1, 1)), TIMEOUT_NANOS);
    }

    private void loseTwiceToHome(String... regions) {
        List.of(regions).forEach(region -> lose(region, "k"));
        assertThat(write("home")).hasSize(1);
        List.of(regions).reversed().forEach(region -> lose(region, "k"));
    }

    @Test
    void theRegionThatLostFirstHasTheKeyUntilItWrites() {
        loseTwiceToHome("east", "west");
        List<StrongOutcome> waiting = write("west");
        assertThat(waiting).isEmpty();
        assertThat(send("home", "k", Condition.Always.ALWAYS, RegionTurns.MAX_TURN_NANOS))
                .as("a short timeout")
                .hasSize(1);
        assertThat(write("east")).hasSize(1);
        time.advanceMillis(1);
        assertThat(waiting).hasSize(1);
    }

    @Test
    void conflictsOnAQuietKeyOrFarApartDelayNobody() {
        lose("east", "k");
        lose("east", "k");
        assertThat(write("home")).hasSize(1);
        time.advanceMillis(2_001);
        lose("east", "k");
        assertThat(write("home")).hasSize(1);
    }

    @Test
    void anUnusedTurnEndsAndLeavesTheOthersAsMuchTime() {
        loseTwiceToHome("east");
        List<StrongOutcome> waiting = write("home");
        time.advanceMillis(1_999);
        assertThat(waiting).hasSize(1);
        loseTwiceToHome("east");
        time.advanceMillis(2);
        assertThat(write("home")).hasSize(1);
        lose("east", "k");
        assertThat(write("home")).isEmpty();
    }

    @Test
    void aKeyThatIsEvictedStillReleasesItsWaiters() {
        loseTwiceToHome("east");
        List<StrongOutcome> waiting = write("home");
        for (int i = 0; i < RegionTurns.MAX_KEYS; i++) {
            lose("east", "other" + i);
        }
        assertThat(write("home")).hasSize(1);
        assertThat(waiting).isEmpty();
        time.advanceMillis(1_001);
        assertThat(waiting).hasSize(1);
    }
}
