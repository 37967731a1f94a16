package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.NODES;
import static coterie.replication.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.replication.strong.StrongScriptedCluster.change;
import static coterie.replication.strong.StrongScriptedCluster.first;
import static coterie.replication.strong.StrongScriptedCluster.founded;
import static coterie.replication.strong.StrongScriptedCluster.page;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RegisterRequest.ListRegisters;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which strong keys a listing finds, whichever node is asked. */
class StrongListingTest {

    private static final List<String> KEYS =
            IntStream.range(10, 30).mapToObj(i -> "k" + i).toList();
    private static final int ALL = ListRequest.MAX_LIMIT;

    private final ScriptedCluster troupe = founded(NODES.size());

    private void putAll() {
        KEYS.forEach(key -> change(troupe, "n1", key, "v"));
    }

    private List<String> listed(String node) {
        return StrongScriptedCluster.listed(troupe, node, "", ALL);
    }

    @Test
    void everyNodeListsTheKeysThatHaveAValue() {
        assertThat(listed("n1")).isEmpty();
        putAll();
        change(troupe, "n2", "k15", null);
        change(troupe, "n3", "never", null);

        List<String> left = KEYS.stream().filter(key -> !key.equals("k15")).toList();
        for (String node : NODES) {
            assertThat(listed(node)).as("asked at %s", node).isEqualTo(left);
        }
        assertThat(StrongScriptedCluster.listed(troupe, "n4", "k2", 3))
                .isEqualTo(left.stream().filter(key -> key.startsWith("k2")).toList());
        assertThat(page(troupe, "n1", "", left.size(), null))
                .extracting(page -> ((ListOutcome.Listed) page).next())
                .as("there is no page after the last key")
                .isNull();
    }

    @Test
    void whatAReplicaHasMissedIsListedAndWhatItHasMissedTheDeleteOfIsNot() {
        KEYS.subList(0, 10).forEach(key -> change(troupe, "n1", key, "v"));
        troupe.crash("n2");
        KEYS.subList(0, 10).forEach(key -> change(troupe, "n1", key, null));
        KEYS.subList(10, 20).forEach(key -> change(troupe, "n1", key, "v"));
        troupe.start("n2");
        troupe.pass(20);

        for (String node : NODES) {
            assertThat(listed(node)).as("asked at %s", node).isEqualTo(KEYS.subList(10, 20));
        }
    }

    @Test
    void withoutAMajorityNothingIsListed() {
        putAll();
        List.of("n2", "n3", "n4").forEach(troupe::crash);

        ListOutcome outcome = page(troupe, "n1", "", ALL, null);

        assertThat(outcome).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) outcome).required()).isEqualTo(2);
    }

    @Test
    void whileAnyOneNodeStandsStillTheOthersListWithinASecond() {
        putAll();
        for (String paused : NODES) {
            troupe.onArrival((to, _) -> !to.value().equals(paused));
            for (String node : NODES) {
                if (!node.equals(paused)) {
                    List<ListOutcome> outcomes = new ArrayList<>();
                    ListRequest request =
                            new ListRequest("b", new byte[0], null, ALL, TIMEOUT_NANOS);
                    troupe.node(node).strongKeys().listStrong(request, outcomes::add);
                    troupe.pass(1_000);
                    assertThat(outcomes)
                            .as("%s without %s", node, paused)
                            .singleElement()
                            .isInstanceOf(ListOutcome.Listed.class);
                }
            }
            troupe.onArrival((_, _) -> true);
            troupe.pass(6_000);
        }
    }

    @Test
    void aReplicaThatIsSilentIsWaitedForUntilTheTimeIsUp() {
        putAll();
        troupe.onArrival(
                (to, message) -> to.value().equals("n1") || !(message instanceof ListRegisters));

        ListOutcome outcome = page(troupe, "n1", "", ALL, null);

        assertThat(outcome).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) outcome).replicas())
                .extracting(Failure.ReplicaReport::state)
                .contains(Failure.ReplicaState.TIMEOUT);
    }

    @Test
    void aReplicaWhoseDiskWasLostDoesNotCount() {
        putAll();
        troupe.crash("n1");
        troupe.wipe("n1");
        troupe.start("n1");
        troupe.pass(20);

        for (String node : NODES) {
            assertThat(listed(node)).as("asked at %s", node).isEqualTo(KEYS);
        }
    }

    @Test
    void aListingThatFailsNamesTheReplicasThatWereNotReady() {
        for (String node : List.of("n2", "n3", "n4")) {
            troupe.crash(node);
            troupe.wipe(node);
            troupe.start(node);
        }
        troupe.pass(20);

        ListOutcome outcome = page(troupe, "n1", "", ALL, null);

        assertThat(outcome).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) outcome).replicas())
                .extracting(Failure.ReplicaReport::state)
                .contains(Failure.ReplicaState.NOT_READY)
                .doesNotContain(Failure.ReplicaState.TIMEOUT);
    }

    @Test
    void allIsListedAtEachStepOfAChangeOfTheRing() {
        putAll();
        troupe.join("n5");
        troupe.start("n5");
        StrongScriptedCluster.register(troupe, "n5");
        for (int step = 0; step < 3; step++) {
            for (String node : NODES) {
                assertThat(listed(node)).as("%s at step %d", node, step).isEqualTo(KEYS);
            }
            troupe.pass(1_000);
            if (step < 2) {
                troupe.advance();
            }
        }
        assertThat(listed("n5")).isEqualTo(KEYS);
    }

    @Test
    void aListingThatTheRingChangesUnderGoesOnByTheNewOne() {
        putAll();
        List<ListOutcome> outcomes = new ArrayList<>();
        troupe.node("n1")
                .strongKeys()
                .listStrong(
                        new ListRequest("b", new byte[0], null, ALL, TIMEOUT_NANOS), outcomes::add);
        troupe.join("n5");
        assertThat(outcomes).isEmpty();

        assertThat(first(troupe, outcomes)).isInstanceOf(ListOutcome.Listed.class);
        assertThat(((ListOutcome.Listed) outcomes.getFirst()).keys()).hasSize(KEYS.size());
    }

    @Test
    void manyDeletedKeysInARowAreGoneThroughInGrowingSteps() {
        IntStream.range(1_000, 1_400)
                .forEach(i -> {
                    change(troupe, "n1", "d" + i, "v");
                    change(troupe, "n1", "d" + i, null);
                });
        change(troupe, "n1", "e", "v");

        int before = requests();
        assertThat(StrongScriptedCluster.listed(troupe, "n1", "", 1)).containsExactly("e");
        assertThat(requests() - before).isLessThan(100);
    }

    private int requests() {
        return troupe.said("n1", ListRegisters.class).size();
    }

    /**
     * What happens, one after the other.
     *
     * @param absent the node that is away from one step to another
     */
    private record Schedule(
            int nodes, List<Step> steps, String absent, int from, int until, int limit) {

        /** A key is written, or deleted. */
        record Step(String key, boolean isWrite, int node) {}

        static Schedule from(RandomGenerator random) {
            int nodes = random.nextInt(3, 5);
            List<Step> steps =
                    Stream.generate(() ->
                                    new Step(
                                            KEYS.get(random.nextInt(8)),
                                            random.nextInt(5) < 3,
                                            random.nextInt(nodes)))
                            .limit(random.nextInt(5, 40))
                            .toList();
            int from = random.nextInt(steps.size());
            return new Schedule(
                    nodes,
                    steps,
                    NODES.get(random.nextInt(nodes)),
                    from,
                    random.nextInt(from, steps.size() + 3),
                    random.nextInt(1, 10));
        }
    }

    @Test
    void aListingIsWhatWasWrittenAndNotDeletedWhoeverWasAway() {
        Property.forAll(
                150,
                Schedule::from,
                schedule -> {
                    ScriptedCluster cluster = founded(schedule.nodes());
                    SortedSet<String> model = new TreeSet<>();
                    boolean isAway = false;
                    for (int i = 0; i < schedule.steps().size(); i++) {
                        if (i == schedule.from()) {
                            cluster.crash(schedule.absent());
                            isAway = true;
                        }
                        if (i == schedule.until()) {
                            cluster.start(schedule.absent());
                            cluster.pass(20);
                            isAway = false;
                        }
                        Schedule.Step step = schedule.steps().get(i);
                        String asked = NODES.get(step.node());
                        if (isAway && asked.equals(schedule.absent())) {
                            asked = NODES.get((step.node() + 1) % schedule.nodes());
                        }
                        change(cluster, asked, step.key(), step.isWrite() ? "v" + i : null);
                        boolean _ =
                                step.isWrite() ? model.add(step.key()) : model.remove(step.key());
                    }
                    for (String node : NODES.subList(0, schedule.nodes())) {
                        if (!isAway || !node.equals(schedule.absent())) {
                            assertThat(
                                            StrongScriptedCluster.listed(
                                                    cluster, node, "", schedule.limit()))
                                    .as("asked at %s", node)
                                    .containsExactlyElementsOf(model);
                        }
                    }
                });
    }
}
