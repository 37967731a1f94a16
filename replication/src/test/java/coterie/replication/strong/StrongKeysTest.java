package coterie.replication.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongOutcome.Absent;
import coterie.replication.api.StrongOutcome.Changed;
import coterie.replication.api.StrongOutcome.ConditionFailed;
import coterie.replication.api.StrongOutcome.Fenced;
import coterie.replication.api.StrongOutcome.Found;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.Condition;
import coterie.replication.strong.register.FencingToken;
import coterie.replication.strong.register.Version;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RegisterRequest;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What clients see of strong keys, whichever node they ask. */
class StrongKeysTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3", "n4");
    private static final Key KEY = Key.of("b", "k".getBytes(UTF_8));
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ScriptedCluster troupe = StrongScriptedCluster.founded(NODES.size());

    private static Content text(String text) {
        return new Content("text/plain", text.getBytes(UTF_8));
    }

    private List<StrongOutcome> ask(String node, StrongRequest.Action action) {
        return ask(node, action, null);
    }

    private List<StrongOutcome> ask(
            String node, StrongRequest.Action action, @Nullable FencingToken fence) {
        List<StrongOutcome> outcomes = new ArrayList<>();
        StrongRequest request = new StrongRequest(KEY, action, fence, TIMEOUT_NANOS);
        troupe.node(node).strongKeys().strong(request, outcomes::add);
        return outcomes;
    }

    private StrongOutcome done(String node, StrongRequest.Action action) {
        return done(node, action, null);
    }

    private StrongOutcome done(
            String node, StrongRequest.Action action, @Nullable FencingToken fence) {
        List<StrongOutcome> outcomes = ask(node, action, fence);
        troupe.pass(TIMEOUT_NANOS / 1_000_000 + 100);
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private Version put(String node, Condition condition, String text) {
        StrongOutcome outcome = done(node, new Change(condition, text(text)));
        assertThat(outcome).isInstanceOf(Changed.class);
        return Objects.requireNonNull(((Changed) outcome).version());
    }

    @Test
    void whatOneNodeWritesEveryNodeReads() {
        assertThat(done("n1", StrongRequest.Read.READ)).isEqualTo(Absent.ABSENT);

        for (String writer : NODES) {
            Version version = put(writer, Condition.Always.ALWAYS, writer);
            for (String reader : NODES) {
                assertThat(done(reader, StrongRequest.Read.READ))
                        .isEqualTo(new Found(version, text(writer)));
            }
        }
    }

    @Test
    void aConditionIsHeldAgainstWhatIsThere() {
        Version first = put("n1", Condition.Absent.ABSENT, "one");
        Change ifAbsent = new Change(Condition.Absent.ABSENT, text("two"));
        assertThat(done("n2", ifAbsent)).isEqualTo(new ConditionFailed(first));

        Version second = put("n3", new Condition.Unchanged(first), "two");
        Change ifFirst = new Change(new Condition.Unchanged(first), Tombstone.TOMBSTONE);
        assertThat(done("n4", ifFirst)).isEqualTo(new ConditionFailed(second));

        StrongOutcome deleted =
                done("n4", new Change(new Condition.Unchanged(second), Tombstone.TOMBSTONE));
        assertThat(deleted).isInstanceOf(Changed.class);
        assertThat(done("n1", StrongRequest.Read.READ)).isEqualTo(Absent.ABSENT);
        assertThat(done("n2", ifFirst)).isEqualTo(new ConditionFailed(null));
        assertThat(put("n2", Condition.Absent.ABSENT, "three")).isNotIn(first, second);
    }

    @Test
    void whicheverNodeATokenCameToNoNodeServesALowerOne() {
        Version version = put("n1", Condition.Always.ALWAYS, "one");
        long token = 0;
        for (String reader : NODES) {
            FencingToken old = new FencingToken("lock", token);
            FencingToken taken = new FencingToken("lock", ++token);
            assertThat(done(reader, StrongRequest.Read.READ, taken))
                    .isEqualTo(new Found(version, text("one")));
            for (String late : NODES) {
                Change change = new Change(Condition.Always.ALWAYS, text("late"));
                assertThat(done(late, change, old)).isEqualTo(new Fenced(taken));
                assertThat(done(late, StrongRequest.Read.READ, old)).isEqualTo(new Fenced(taken));
                assertThat(done(late, StrongRequest.Read.READ, taken))
                        .isEqualTo(new Found(version, text("one")));
            }
        }
    }

    @Test
    void oneOfManyWhoWriteAtOnceUnderAConditionSucceeds() {
        Version first = put("n1", Condition.Absent.ABSENT, "one");
        List<List<StrongOutcome>> all = new ArrayList<>();
        for (int i = 0; i < 40; i++) {
            String node = NODES.get(i % NODES.size());
            all.add(ask(node, new Change(new Condition.Unchanged(first), text("by " + i))));
        }
        troupe.pass(6_000);

        assertThat(all).allSatisfy(outcomes -> assertThat(outcomes).hasSize(1));
        List<StrongOutcome> outcomes = all.stream().map(List::getFirst).toList();
        assertThat(outcomes).filteredOn(one -> one instanceof Changed).hasSize(1);
        assertThat(outcomes)
                .filteredOn(one -> !(one instanceof Changed))
                .allSatisfy(one -> assertThat(one).isInstanceOf(ConditionFailed.class));
    }

    @Test
    void requestsGoOnWithoutAnyOneReplica() {
        for (String dead : NODES) {
            troupe.crash(dead);
            String asked = dead.equals("n1") ? "n2" : "n1";
            Version version = put(asked, Condition.Always.ALWAYS, "without " + dead);
            troupe.start(dead);
            troupe.pass(20);

            assertThat(done(dead, StrongRequest.Read.READ))
                    .isEqualTo(new Found(version, text("without " + dead)));
        }
    }

    @Test
    void whileAnyOneNodeStandsStillTheOthersAnswerWithinASecond() {
        put("n1", Condition.Always.ALWAYS, "before");
        for (String paused : NODES) {
            troupe.onArrival((to, _) -> !to.value().equals(paused));
            for (String node : NODES) {
                if (!node.equals(paused)) {
                    Change change = new Change(Condition.Always.ALWAYS, text("by " + node));
                    List<StrongOutcome> written = ask(node, change);
                    troupe.pass(1_000);
                    assertThat(written).hasSize(1).first().isInstanceOf(Changed.class);
                    List<StrongOutcome> read = ask(node, StrongRequest.Read.READ);
                    troupe.pass(1_000);
                    assertThat(read).hasSize(1).first().isInstanceOf(Found.class);
                }
            }
            troupe.onArrival((_, _) -> true);
            troupe.pass(6_000);
        }
    }

    @Test
    void withoutAMajorityNothingIsAnswered() {
        List<String> primaries =
                ScriptedCluster.primaries(troupe.membership().ring(), KEY, 3).stream()
                        .map(NodeId::value)
                        .toList();
        put(primaries.getFirst(), Condition.Always.ALWAYS, "kept");
        primaries.subList(1, 3).forEach(troupe::crash);

        StrongOutcome read = done(primaries.getFirst(), StrongRequest.Read.READ);
        StrongOutcome written =
                done(primaries.getFirst(), new Change(Condition.Always.ALWAYS, text("lost")));

        assertThat(read).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(written).isInstanceOf(Failure.QuorumNotMet.class);
        assertThat(((Failure.QuorumNotMet) written).required()).isEqualTo(2);
    }

    @Test
    void aChangeOfTheRingLeavesTheNewestValues() {
        Version version = put("n1", Condition.Always.ALWAYS, "before");
        troupe.join("n5");
        troupe.start("n5");
        StrongScriptedCluster.register(troupe, "n5");
        troupe.pass(1_000);
        for (int step = 0; step < 3; step++) {
            for (String node : NODES) {
                assertThat(done(node, StrongRequest.Read.READ))
                        .as("%s at step %d", node, step)
                        .isInstanceOf(Found.class);
                version = put(node, new Condition.Unchanged(version), node + " at " + step);
            }
            if (step < 2) {
                troupe.advance();
                troupe.pass(1_000);
            }
        }
        for (String node : List.of("n1", "n2", "n3", "n4", "n5")) {
            assertThat(done(node, StrongRequest.Read.READ))
                    .isEqualTo(new Found(version, text("n4 at 2")));
        }
    }

    @Test
    void aSecondWriteTakesOneRoundAndAReadOneRequest() {
        String proposer = StrongScriptedCluster.primaries(troupe, "k").getFirst();
        StrongScriptedCluster.change(troupe, proposer, "k", "one");
        StrongScriptedCluster.change(troupe, proposer, "k", "two");
        assertThat(StrongScriptedCluster.read(troupe, proposer, "k")).isEqualTo("two");

        assertThat(troupe.count(Event.STRONG_PREPARE)).isOne();
        assertThat(troupe.said(proposer, RegisterRequest.Ask.class))
                .extracting(RegisterRequest.Ask::request)
                .hasSize(2 + 2 + 2 + 1)
                .endsWith(AcceptorRequest.Read.OUTLINE);
    }

    @Test
    void aCachedBallotIsUsedOnceAlsoWhereItsRoundComesToNothing() {
        List<String> primaries = StrongScriptedCluster.primaries(troupe, "k");
        String proposer = primaries.getFirst();
        StrongScriptedCluster.change(troupe, proposer, "k", "first");
        Ballot cached = accepts(proposer).getLast().next();
        // Only the proposer's own replica votes in the cached ballot, so it is in no message.
        primaries.subList(1, 3).forEach(troupe::crash);
        assertThat(done(proposer, StrongScriptedCluster.write("lost", null)))
                .isInstanceOf(Failure.class);
        primaries.subList(1, 3).forEach(node -> StrongScriptedCluster.start(troupe, node));

        StrongScriptedCluster.change(troupe, proposer, "k", "last");

        assertThat(accepts(proposer))
                .extracting(AcceptorRequest.Accept::ballot)
                .doesNotContain(cached);
    }

    private List<AcceptorRequest.Accept> accepts(String proposer) {
        return troupe.said(proposer, RegisterRequest.Ask.class).stream()
                .map(RegisterRequest.Ask::request)
                .filter(AcceptorRequest.Accept.class::isInstance)
                .map(AcceptorRequest.Accept.class::cast)
                .toList();
    }

    @Test
    void aNodeThatDoesNotKnowTheCopiesAsksNobody() {
        ScriptedCluster fresh = new ScriptedCluster(5, 4);
        fresh.node("n1").findDisk(_ -> {});

        assertThat(StrongScriptedCluster.read(fresh, "n1", "k")).isEqualTo("NotReady");
        assertThat(fresh.said("n1", RegisterRequest.Ask.class)).isEmpty();
    }
}
