package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.NODES;
import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.features.strong.StrongScriptedCluster.awaitOutcome;
import static coterie.features.strong.StrongScriptedCluster.bootstrap;
import static coterie.features.strong.StrongScriptedCluster.listPage;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.property.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests listings of strong keys, through every node. */
class StrongListingTest {

    private static final List<String> KEYS =
            IntStream.range(10, 30).mapToObj(i -> "k" + i).toList();
    private static final int MAX_LIMIT = ListRequest.MAX_LIMIT;

    private final ScriptedCluster cluster = bootstrap(NODES.size());

    private void putAll() {
        KEYS.forEach(key -> putOrDelete(cluster, "n1", key, "v"));
    }

    private List<String> listKeysAt(String node) {
        return StrongScriptedCluster.listAllKeys(cluster, node, "", MAX_LIMIT);
    }

    @Test
    void everyNodeListsTheKeysThatHaveAValue() {
        assertThat(listKeysAt("n1")).isEmpty();
        putAll();
        putOrDelete(cluster, "n2", "k15", null);
        putOrDelete(cluster, "n3", "never", null);

        List<String> remaining = KEYS.stream().filter(key -> !key.equals("k15")).toList();
        for (String node : NODES) {
            assertThat(listKeysAt(node)).as("listing on %s", node).isEqualTo(remaining);
        }
        assertThat(StrongScriptedCluster.listAllKeys(cluster, "n4", "k2", 3))
                .isEqualTo(remaining.stream().filter(key -> key.startsWith("k2")).toList());
        assertThat(listPage(cluster, "n1", "", remaining.size(), null))
                .extracting(page -> ((ListOutcome.Listed) page).next())
                .as("there is no page after the last key")
                .isNull();
    }

    @Test
    void listingReflectsWritesAndDeletesThatOneReplicaMissed() {
        KEYS.subList(0, 10).forEach(key -> putOrDelete(cluster, "n1", key, "v"));
        cluster.crash("n2");
        KEYS.subList(0, 10).forEach(key -> putOrDelete(cluster, "n1", key, null));
        KEYS.subList(10, 20).forEach(key -> putOrDelete(cluster, "n1", key, "v"));
        cluster.start("n2");
        cluster.advanceMillis(20);

        for (String node : NODES) {
            assertThat(listKeysAt(node)).as("listing on %s", node).isEqualTo(KEYS.subList(10, 20));
        }
    }

    @Test
    void aSlowReplicaIsAskedAgainIfItsReplacementIsPaused() {
        for (String paused : List.of("n2", "n3", "n4")) {
            ScriptedCluster slow = bootstrap(NODES.size());
            putOrDelete(slow, "n1", "k", "v");
            slow.delayMessages(150);
            slow.setMessageFilter((to, _) -> !to.value().equals(paused));

            assertThat(StrongScriptedCluster.listAllKeys(slow, "n1", "", MAX_LIMIT))
                    .as("without %s", paused)
                    .containsExactly("k");
        }
    }

    @Test
    void listingFailsWithoutAMajority() {
        putAll();
        List.of("n2", "n3", "n4").forEach(cluster::crash);

        ListOutcome outcome = listPage(cluster, "n1", "", MAX_LIMIT, null);

        assertThat(outcome).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) outcome).required()).isEqualTo(2);
    }

    @Test
    void listingCompletesWithinASecondWhenAnyOneNodeIsPaused() {
        putAll();
        for (String paused : NODES) {
            cluster.setMessageFilter((to, _) -> !to.value().equals(paused));
            for (String node : NODES) {
                if (!node.equals(paused)) {
                    List<ListOutcome> outcomes = new ArrayList<>();
                    ListRequest request =
                            new ListRequest("b", new byte[0], null, MAX_LIMIT, TIMEOUT_NANOS);
                    cluster.node(node).strongKeys().listStrong(request, outcomes::add);
                    cluster.advanceMillis(1_000);
                    assertThat(outcomes)
                            .as("%s without %s", node, paused)
                            .singleElement()
                            .isInstanceOf(ListOutcome.Listed.class);
                }
            }
            cluster.setMessageFilter((_, _) -> true);
            cluster.advanceMillis(6_000);
        }
    }

    @Test
    void listingTimesOutWhenReplicasDoNotRespond() {
        putAll();
        cluster.setMessageFilter((to, message) ->
                to.value().equals("n1")
                        || !(message instanceof ListRegisters
                                || message instanceof ListPartitions));

        ListOutcome outcome = listPage(cluster, "n1", "", MAX_LIMIT, null);

        assertThat(outcome).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) outcome).replicas())
                .extracting(Failure.ReplicaReport::state)
                .contains(Failure.ReplicaState.TIMEOUT);
    }

    @Test
    void listingIgnoresReplicaThatLostItsDisk() {
        putAll();
        cluster.crash("n1");
        cluster.wipe("n1");
        cluster.start("n1");
        cluster.advanceMillis(20);

        for (String node : NODES) {
            assertThat(listKeysAt(node)).as("listing on %s", node).isEqualTo(KEYS);
        }
    }

    @Test
    void aListingThatFailsNamesTheReplicasThatWereNotReady() {
        for (String node : List.of("n2", "n3", "n4")) {
            cluster.crash(node);
            cluster.wipe(node);
            cluster.start(node);
        }
        cluster.advanceMillis(20);

        ListOutcome outcome = listPage(cluster, "n1", "", MAX_LIMIT, null);

        assertThat(outcome).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) outcome).replicas())
                .extracting(Failure.ReplicaReport::state)
                .contains(Failure.ReplicaState.NOT_READY)
                .doesNotContain(Failure.ReplicaState.TIMEOUT);
    }

    @Test
    void listingIsCompleteAtEachStepOfARingChange() {
        putAll();
        cluster.join("n5");
        cluster.start("n5");
        StrongScriptedCluster.registerDisk(cluster, "n5");
        for (int step = 0; step < 3; step++) {
            for (String node : NODES) {
                assertThat(listKeysAt(node)).as("%s at step %d", node, step).isEqualTo(KEYS);
            }
            cluster.advanceMillis(1_000);
            if (step < 2) {
                cluster.advanceRingChange();
            }
        }
        assertThat(listKeysAt("n5")).isEqualTo(KEYS);
    }

    @Test
    void listingInProgressContinuesOnTheNewRing() {
        putAll();
        List<ListOutcome> outcomes = new ArrayList<>();
        cluster.node("n1")
                .strongKeys()
                .listStrong(
                        new ListRequest("b", new byte[0], null, MAX_LIMIT, TIMEOUT_NANOS),
                        outcomes::add);
        cluster.join("n5");
        assertThat(outcomes).isEmpty();

        assertThat(awaitOutcome(cluster, outcomes)).isInstanceOf(ListOutcome.Listed.class);
        assertThat(((ListOutcome.Listed) outcomes.getFirst()).keys()).hasSize(KEYS.size());
    }

    @Test
    void listingSkipsManyDeletedKeysWithFewRequests() {
        IntStream.range(1_000, 1_400)
                .forEach(i -> {
                    putOrDelete(cluster, "n1", "d" + i, "v");
                    putOrDelete(cluster, "n1", "d" + i, null);
                });
        putOrDelete(cluster, "n1", "e", "v");

        int before = sentListRequests();
        assertThat(StrongScriptedCluster.listAllKeys(cluster, "n1", "", 1)).containsExactly("e");
        assertThat(sentListRequests() - before).isLessThan(100);
    }

    private int sentListRequests() {
        return cluster.sentBy("n1", ListRegisters.class).size()
                + cluster.sentBy("n1", ListPartitions.class).size();
    }

    /**
     * A random sequence of writes and deletes, with one outage.
     *
     * @param downNode the node that is down from {@code crashStep} until {@code restartStep}
     */
    private record Schedule(
            int nodes,
            List<Step> steps,
            String downNode,
            int crashStep,
            int restartStep,
            int limit) {

        /** A key is written, or deleted. */
        record Step(String key, boolean isWrite, int node) {}

        static Schedule generate(RandomGenerator random) {
            int nodes = random.nextInt(3, 5);
            List<Step> steps =
                    Stream.generate(() ->
                                    new Step(
                                            KEYS.get(random.nextInt(8)),
                                            random.nextInt(5) < 3,
                                            random.nextInt(nodes)))
                            .limit(random.nextInt(5, 40))
                            .toList();
            int crashStep = random.nextInt(steps.size());
            return new Schedule(
                    nodes,
                    steps,
                    NODES.get(random.nextInt(nodes)),
                    crashStep,
                    random.nextInt(crashStep, steps.size() + 3),
                    random.nextInt(1, 10));
        }
    }

    @Test
    void listingMatchesModelForRandomWritesDeletesAndOutages() {
        Property.forAll(
                150,
                Schedule::generate,
                schedule -> {
                    ScriptedCluster cluster = bootstrap(schedule.nodes());
                    SortedSet<String> model = new TreeSet<>();
                    boolean isDown = false;
                    for (int i = 0; i < schedule.steps().size(); i++) {
                        if (i == schedule.crashStep()) {
                            cluster.crash(schedule.downNode());
                            isDown = true;
                        }
                        if (i == schedule.restartStep()) {
                            cluster.start(schedule.downNode());
                            cluster.advanceMillis(20);
                            isDown = false;
                        }
                        Schedule.Step step = schedule.steps().get(i);
                        String coordinator = NODES.get(step.node());
                        if (isDown && coordinator.equals(schedule.downNode())) {
                            coordinator = NODES.get((step.node() + 1) % schedule.nodes());
                        }
                        putOrDelete(
                                cluster, coordinator, step.key(), step.isWrite() ? "v" + i : null);
                        boolean _ =
                                step.isWrite() ? model.add(step.key()) : model.remove(step.key());
                    }
                    for (String node : NODES.subList(0, schedule.nodes())) {
                        if (!isDown || !node.equals(schedule.downNode())) {
                            assertThat(
                                            StrongScriptedCluster.listAllKeys(
                                                    cluster, node, "", schedule.limit()))
                                    .as("listing on %s", node)
                                    .containsExactlyElementsOf(model);
                        }
                    }
                });
    }
}
