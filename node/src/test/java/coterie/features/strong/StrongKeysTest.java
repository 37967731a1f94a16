package coterie.features.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongOutcome.Absent;
import coterie.cluster.api.StrongOutcome.Changed;
import coterie.cluster.api.StrongOutcome.ConditionFailed;
import coterie.cluster.api.StrongOutcome.Fenced;
import coterie.cluster.api.StrongOutcome.Found;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.environment.Event;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.Condition;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Version;
import coterie.cluster.testkit.TestRings;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterRequest;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the client-visible behaviour of strong keys, through every node. */
class StrongKeysTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3", "n4");
    private static final Key KEY = Key.of("b", "k".getBytes(UTF_8));
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());

    private static Content text(String text) {
        return new Content("text/plain", text.getBytes(UTF_8));
    }

    private List<StrongOutcome> submit(String node, StrongRequest.Action action) {
        return submit(node, action, null);
    }

    private List<StrongOutcome> submit(
            String node, StrongRequest.Action action, @Nullable FencingToken fencingToken) {
        List<StrongOutcome> outcomes = new ArrayList<>();
        StrongRequest request = new StrongRequest(KEY, action, fencingToken, TIMEOUT_NANOS);
        cluster.node(node).strongKeys().execute(request, outcomes::add);
        return outcomes;
    }

    private StrongOutcome executeAndWait(String node, StrongRequest.Action action) {
        return executeAndWait(node, action, null);
    }

    private StrongOutcome executeAndWait(
            String node, StrongRequest.Action action, @Nullable FencingToken fencingToken) {
        List<StrongOutcome> outcomes = submit(node, action, fencingToken);
        cluster.advanceMillis(TIMEOUT_NANOS / 1_000_000 + 100);
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private Version put(String node, Condition condition, String text) {
        StrongOutcome outcome = executeAndWait(node, new Change(condition, text(text)));
        assertThat(outcome).isInstanceOf(Changed.class);
        return Objects.requireNonNull(((Changed) outcome).version());
    }

    @Test
    void writeOnAnyNodeIsReadOnEveryNode() {
        assertThat(executeAndWait("n1", StrongRequest.Read.READ)).isEqualTo(Absent.ABSENT);

        for (String writer : NODES) {
            Version version = put(writer, Condition.Always.ALWAYS, writer);
            for (String reader : NODES) {
                assertThat(executeAndWait(reader, StrongRequest.Read.READ))
                        .isEqualTo(new Found(version, text(writer)));
            }
        }
    }

    @Test
    void conditionIsCheckedAgainstTheCurrentVersion() {
        Version first = put("n1", Condition.Absent.ABSENT, "one");
        Change ifAbsent = new Change(Condition.Absent.ABSENT, text("two"));
        assertThat(executeAndWait("n2", ifAbsent)).isEqualTo(new ConditionFailed(first));

        Version second = put("n3", new Condition.Unchanged(first), "two");
        Change ifFirst = new Change(new Condition.Unchanged(first), Tombstone.TOMBSTONE);
        assertThat(executeAndWait("n4", ifFirst)).isEqualTo(new ConditionFailed(second));

        StrongOutcome deleted =
                executeAndWait(
                        "n4", new Change(new Condition.Unchanged(second), Tombstone.TOMBSTONE));
        assertThat(deleted).isInstanceOf(Changed.class);
        assertThat(executeAndWait("n1", StrongRequest.Read.READ)).isEqualTo(Absent.ABSENT);
        assertThat(executeAndWait("n2", ifFirst)).isEqualTo(new ConditionFailed(null));
        assertThat(put("n2", Condition.Absent.ABSENT, "three")).isNotIn(first, second);
    }

    @Test
    void everyNodeRejectsLowerFencingTokenOnceAnyNodeSawAHigherOne() {
        Version version = put("n1", Condition.Always.ALWAYS, "one");
        long token = 0;
        for (String reader : NODES) {
            FencingToken oldToken = new FencingToken("lock", token);
            FencingToken newToken = new FencingToken("lock", ++token);
            assertThat(executeAndWait(reader, StrongRequest.Read.READ, newToken))
                    .isEqualTo(new Found(version, text("one")));
            for (String node : NODES) {
                Change change = new Change(Condition.Always.ALWAYS, text("late"));
                assertThat(executeAndWait(node, change, oldToken)).isEqualTo(new Fenced(newToken));
                assertThat(executeAndWait(node, StrongRequest.Read.READ, oldToken))
                        .isEqualTo(new Fenced(newToken));
                assertThat(executeAndWait(node, StrongRequest.Read.READ, newToken))
                        .isEqualTo(new Found(version, text("one")));
            }
        }
    }

    @Test
    void exactlyOneOfManyConcurrentConditionalWritesSucceeds() {
        Version first = put("n1", Condition.Absent.ABSENT, "one");
        List<List<StrongOutcome>> outcomesPerRequest = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            String node = NODES.get(i % NODES.size());
            outcomesPerRequest.add(
                    submit(node, new Change(new Condition.Unchanged(first), text("by " + i))));
        }
        cluster.advanceMillis(6_000);

        assertThat(outcomesPerRequest).allSatisfy(outcomes -> assertThat(outcomes).hasSize(1));
        List<StrongOutcome> outcomes = outcomesPerRequest.stream().map(List::getFirst).toList();
        assertThat(outcomes).filteredOn(outcome -> outcome instanceof Changed).hasSize(1);
        assertThat(outcomes)
                .filteredOn(outcome -> !(outcome instanceof Changed))
                .allSatisfy(outcome -> assertThat(outcome).isInstanceOf(ConditionFailed.class));
    }

    @Test
    void requestsSucceedWhenAnyOneNodeIsDown() {
        for (String dead : NODES) {
            cluster.crash(dead);
            String coordinator = dead.equals("n1") ? "n2" : "n1";
            Version version = put(coordinator, Condition.Always.ALWAYS, "without " + dead);
            cluster.start(dead);
            cluster.advanceMillis(20);

            assertThat(executeAndWait(dead, StrongRequest.Read.READ))
                    .isEqualTo(new Found(version, text("without " + dead)));
        }
    }

    @Test
    void requestsCompleteWithinASecondWhenAnyOneNodeIsPaused() {
        put("n1", Condition.Always.ALWAYS, "before");
        for (String paused : NODES) {
            cluster.setMessageFilter((to, _) -> !to.value().equals(paused));
            for (String node : NODES) {
                if (!node.equals(paused)) {
                    Change change = new Change(Condition.Always.ALWAYS, text("by " + node));
                    List<StrongOutcome> written = submit(node, change);
                    cluster.advanceMillis(1_000);
                    assertThat(written).hasSize(1).first().isInstanceOf(Changed.class);
                    List<StrongOutcome> read = submit(node, StrongRequest.Read.READ);
                    cluster.advanceMillis(1_000);
                    assertThat(read).hasSize(1).first().isInstanceOf(Found.class);
                }
            }
            cluster.setMessageFilter((_, _) -> true);
            cluster.advanceMillis(6_000);
        }
    }

    @Test
    void readsAndWritesFailWithoutAMajority() {
        List<String> primaries =
                TestRings.primaries(cluster.membership().ring(), KEY, 3).stream()
                        .map(NodeId::value)
                        .toList();
        put(primaries.getFirst(), Condition.Always.ALWAYS, "kept");
        primaries.subList(1, 3).forEach(cluster::crash);

        StrongOutcome read = executeAndWait(primaries.getFirst(), StrongRequest.Read.READ);
        StrongOutcome written =
                executeAndWait(
                        primaries.getFirst(), new Change(Condition.Always.ALWAYS, text("lost")));

        assertThat(read).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(written).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) written).required()).isEqualTo(2);
    }

    @Test
    void ringChangePreservesTheNewestValue() {
        Version version = put("n1", Condition.Always.ALWAYS, "before");
        cluster.join("n5");
        cluster.start("n5");
        StrongScriptedCluster.registerDisk(cluster, "n5");
        cluster.advanceMillis(1_000);
        for (int step = 0; step < 3; step++) {
            for (String node : NODES) {
                assertThat(executeAndWait(node, StrongRequest.Read.READ))
                        .as("%s at step %d", node, step)
                        .isInstanceOf(Found.class);
                version = put(node, new Condition.Unchanged(version), node + " at " + step);
            }
            if (step < 2) {
                cluster.advanceRingChange();
                cluster.advanceMillis(1_000);
            }
        }
        for (String node : List.of("n1", "n2", "n3", "n4", "n5")) {
            assertThat(executeAndWait(node, StrongRequest.Read.READ))
                    .isEqualTo(new Found(version, text("n4 at 2")));
        }
    }

    @Test
    void secondWriteSkipsPhase1AndReadNeedsOnePeerRequest() {
        String proposer = StrongScriptedCluster.primaries(cluster, "k").getFirst();
        StrongScriptedCluster.putOrDelete(cluster, proposer, "k", "one");
        StrongScriptedCluster.putOrDelete(cluster, proposer, "k", "two");
        assertThat(StrongScriptedCluster.read(cluster, proposer, "k")).isEqualTo("two");

        assertThat(cluster.count(Event.STRONG_PREPARE)).isOne();
        assertThat(cluster.sentBy(proposer, RegisterRequest.AcceptorCall.class))
                .extracting(RegisterRequest.AcceptorCall::request)
                .hasSize(2 + 2 + 2 + 1)
                .endsWith(AcceptorRequest.Read.WITHOUT_VALUE);
    }

    @Test
    void cachedBallotIsNotReusedAfterItsRoundFails() {
        List<String> primaries = StrongScriptedCluster.primaries(cluster, "k");
        String proposer = primaries.getFirst();
        StrongScriptedCluster.putOrDelete(cluster, proposer, "k", "first");
        Ballot cached = sentAccepts(proposer).getLast().nextBallot();
        // Only the proposer's own replica votes in the cached ballot, so it is in no message.
        primaries.subList(1, 3).forEach(cluster::crash);
        assertThat(executeAndWait(proposer, StrongScriptedCluster.unconditionalWrite("lost", null)))
                .isInstanceOf(Failure.class);
        primaries.subList(1, 3).forEach(node -> StrongScriptedCluster.start(cluster, node));

        StrongScriptedCluster.putOrDelete(cluster, proposer, "k", "last");

        assertThat(sentAccepts(proposer))
                .extracting(AcceptorRequest.Accept::ballot)
                .doesNotContain(cached);
    }

    private List<AcceptorRequest.Accept> sentAccepts(String proposer) {
        return cluster.sentBy(proposer, RegisterRequest.AcceptorCall.class).stream()
                .map(RegisterRequest.AcceptorCall::request)
                .filter(AcceptorRequest.Accept.class::isInstance)
                .map(AcceptorRequest.Accept.class::cast)
                .toList();
    }

    @Test
    void nodeWithoutStrongReplicaCountIsNotReadyAndSendsNothing() {
        ScriptedCluster fresh = new ScriptedCluster(5, 4);
        fresh.node("n1").loadDiskId(_ -> {});

        assertThat(StrongScriptedCluster.read(fresh, "n1", "k")).isEqualTo("NotReady");
        assertThat(fresh.sentBy("n1", RegisterRequest.AcceptorCall.class)).isEmpty();
    }
}
