package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.registerRows;
import static coterie.features.strong.StrongScriptedCluster.sweep;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.Intent;
import coterie.cluster.register.Receipts;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.cluster.status.Lag;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.node.PeerProtocols;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.storage.binary.Output;
import coterie.storage.scan.ShardTable;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that sweeps cost what differs or is unsettled, and not what is stored. */
class RegisterSearchTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");
    private static final long SWEEP_WAIT_MILLIS = 3 * SweepScheduler.START_DELAY_NANOS / 1_000_000;

    private ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());
    private String bucket = "b";
    private long firstRound;

    private void start(String node) {
        StrongScriptedCluster.start(cluster, node);
        firstRound += 1L << 40; // above what it may have promised in memory
    }

    private Key key(int number) {
        return Key.of(bucket, ("c/" + (1_000_000 + number)).getBytes(UTF_8));
    }

    private void vote(int number, int round, RegisterState state, List<String> nodes) {
        long epoch = cluster.membership().epoch().value();
        AcceptorRequest accept =
                new AcceptorRequest.Accept(
                        new Ballot(epoch, firstRound + 10L * round, 1),
                        state,
                        new Ballot(epoch, firstRound + 10L * round + 1, 1));
        for (String node : nodes) {
            cluster.node(node)
                    .peerListener()
                    .onMessage(
                            ScriptedCluster.id(node.equals("n1") ? "n2" : "n1"),
                            new RegisterRequest.AcceptorCall(
                                    0, cluster.membership().epoch(), key(number), accept, 5_000));
        }
    }

    private void load(int from, int to) {
        for (int number = from; number < to; number++) {
            vote(number, 1, RangeCluster.state(1, "v"), NODES);
            if (number % 500 == 0) {
                cluster.advanceMillis(50);
            }
        }
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
        sweep(cluster, NODES);
    }

    /** Restarts all nodes, which then remember no changed keys. */
    private void restartAll() {
        cluster.advanceMillis(50);
        NODES.forEach(cluster::stop);
        cluster.clearSentMessages();
        NODES.forEach(this::start);
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
    }

    private int sentBytes() {
        Output sent = new Output();
        NODES.stream()
                .flatMap(node -> cluster.sentBy(node, Message.class).stream())
                .filter(message ->
                        message instanceof RegisterRequest<?> || message instanceof RegisterReply)
                .forEach(message -> PeerProtocols.CODEC.encode(message, sent));
        return sent.size();
    }

    private int comparedKeys() {
        return NODES.stream()
                .flatMap(node -> cluster.sentBy(node, RegisterRequest.Compare.class).stream())
                .mapToInt(compare -> compare.ballots().size())
                .sum();
    }

    private List<Lag> lags() {
        List<Lag> lags = new ArrayList<>();
        NODES.forEach(node ->
                cluster.node(node).repair().snapshot(status -> lags.addAll(status.lag().lags())));
        cluster.advanceMillis(1);
        return lags;
    }

    private List<RegisterState> states(String node) {
        return registerRows(cluster, node).stream()
                .map(entry -> StoredRegister.decode(entry.row()).register().state())
                .toList();
    }

    private void assertAllHaveTheSameVersions(int keys) {
        List<Version> expected = states("n1").stream().map(RegisterState::version).toList();
        assertThat(expected).hasSize(keys);
        NODES.forEach(
                node -> assertThat(states(node)).map(RegisterState::version).isEqualTo(expected));
        assertThat(lags()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"b", "~items@"})
    @Tag("ci")
    void restartSendsTheSameBytesWithTenTimesTheKeys(String name) {
        bucket = name;
        load(0, 500);
        restartAll();
        int fewKeysBytes = sentBytes();
        load(500, 5_000);
        restartAll();

        assertThat(sentBytes()).isPositive().isEqualTo(fewKeysBytes);
        assertAllHaveTheSameVersions(5_000);
    }

    @Test
    void keysOfFinishedTransactionsAreNotComparedOneByOne() {
        load(0, 100);
        for (int number = 0; number < 100; number++) {
            vote(number, 2, withIntent(RangeCluster.state(1, "v")), NODES);
            vote(number, 3, RangeCluster.state(2, "new"), NODES);
        }
        cluster.advanceMillis(50);
        cluster.stop("n3");
        cluster.clearSentMessages();
        start("n3");
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);

        assertThat(comparedKeys()).isZero();
        assertAllHaveTheSameVersions(100);
    }

    private static RegisterState withIntent(RegisterState state) {
        Intent intent = new Intent("t", new Version(9, 9), RangeCluster.content("new"));
        return new RegisterState(
                state.version(),
                state.content(),
                null,
                state.recentWrites(),
                Receipts.NONE,
                intent);
    }

    @Test
    void missedVotesAreFoundByComparingOnlyTheirLeaves() {
        load(0, 5_000);
        vote(7, 2, RangeCluster.state(2, "new"), List.of("n1", "n2"));
        vote(5_000, 1, RangeCluster.state(1, "added"), List.of("n2", "n3"));
        restartAll();

        assertThat(comparedKeys()).isBetween(2, 50);
        assertAllHaveTheSameVersions(5_001);
    }

    @Test
    @Tag("ci")
    void keysThatChangedWhileAPeerWasDownAreComparedWithoutTheirNeighbours() {
        bucket = "~items@";
        load(0, 3_000);
        cluster.stop("n3");
        cluster.advanceMillis(5_000);
        for (int number = 0; number < 3_000; number += 100) {
            vote(number, 2, RangeCluster.state(2, "new"), List.of("n1", "n2"));
        }
        cluster.advanceMillis(50);
        cluster.clearSentMessages();
        start("n3");
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);

        assertThat(comparedKeys()).isBetween(30, 300);
        assertAllHaveTheSameVersions(3_000);
    }

    @Test
    @Tag("ci")
    void missedVoteInACollectionIsFoundByComparingOnlySomeSegments() {
        bucket = "~items@";
        load(0, 9_000);
        vote(4_500, 2, RangeCluster.state(2, "new"), List.of("n1", "n2"));
        restartAll();

        assertThat(
                        cluster.sentBy("n1", RegisterRequest.Compare.class).stream()
                                .mapToInt(compare -> compare.ballots().size())
                                .sum())
                .isLessThan(9_000 / 3);
        assertAllHaveTheSameVersions(9_000);
    }

    @ParameterizedTest
    @ValueSource(strings = {"b", "~items@"})
    @Tag("ci")
    void tombstonesAndAbandonedIntentsAreFoundAfterARestart(String name) {
        bucket = name;
        load(0, 5_000);
        RegisterState old = RangeCluster.state(1, "v");

        vote(2_000, 2, RangeCluster.state(2, null), NODES);
        vote(3_000, 2, withIntent(old), NODES);
        restartAll();
        cluster.advanceMillis(TransactionCleanup.ABANDONED_AFTER_MILLIS);
        sweep(cluster, NODES);

        for (String node : NODES) {
            assertThat(states(node))
                    .filteredOn(state -> old.version().equals(state.version()))
                    .hasSize(4_999);
            assertThat(states(node))
                    .noneMatch(state ->
                            state.intent() != null || new Version(1, 2).equals(state.version()));
        }
    }

    @Test
    @Tag("ci")
    void searchForATombstoneReadsFewRows() {
        load(0, 5_000);
        vote(2_000, 2, RangeCluster.state(2, null), NODES);
        cluster.advanceMillis(2_000);
        cluster.stop("n1");
        start("n1");
        long rowsBefore = cluster.disk("n1").scannedValues();
        sweep(cluster, List.of("n1"));

        assertThat(cluster.disk("n1").scannedValues() - rowsBefore).isLessThan(500);
        assertAllHaveTheSameVersions(4_999);
    }

    @Test
    @Tag("ci")
    void directoriesWithoutDigestsBuildThem() {
        load(0, 2_000);
        for (String node : NODES) {
            cluster.stop(node);
            cluster.disk(node).disableChecksums();
            cluster.disk(node).table(ShardTable.TREES).tailMap(new byte[] {-1, -3}).clear();
            start(node);
        }
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
        assertThat(cluster.count(Event.TREE_REBUILT)).isEqualTo(3 * 4);

        vote(7, 2, RangeCluster.state(2, "new"), List.of("n1", "n2"));
        restartAll();

        assertThat(comparedKeys()).isBetween(1, 50);
        assertAllHaveTheSameVersions(2_000);
    }

    @Test
    @Tag("ci")
    void replicasWhoseTreesHaveDifferentDepthsAreCompared() {
        load(0, 17_000);
        cluster.stop("n1");
        cluster.splitLeavesAbove(1);
        start("n1");
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
        assertThat(cluster.count(Event.TREE_REBUILT)).isPositive();

        for (int number = 0; number < 40; number++) {
            vote(number, 2, RangeCluster.state(2, "new"), List.of("n3", NODES.get(number % 2)));
        }
        cluster.advanceMillis(50);
        sweep(cluster, List.of("n1", "n2"));

        assertAllHaveTheSameVersions(17_000);
    }

    @Test
    void peerThatRebuildsItsTreesIsComparedLaterAndDoesNotLagMeanwhile() {
        load(0, 100);
        cluster.setMessageFilter((to, message) -> {
            if (message instanceof RegisterReply.Digests digests) {
                cluster.node(to.value())
                        .peerListener()
                        .onMessage(
                                cluster.senderOf(message),
                                new RegisterReply.Digests(
                                        digests.id(), digests.epoch(), false, List.of()));
            }
            return !(message instanceof RegisterReply.Digests);
        });
        vote(100, 1, RangeCluster.state(1, "added"), List.of("n1", "n2"));
        cluster.advanceMillis(50);
        sweep(cluster, NODES);
        assertThat(states("n3")).hasSize(100);
        assertThat(lags()).isEmpty();

        restartAll();
        assertThat(lags()).as("a start has to confirm its peers").isNotEmpty();

        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(60_000);
        assertAllHaveTheSameVersions(101);
    }

    private List<String> membersThatLagBehind(String node) {
        List<Lag> lags = new ArrayList<>();
        cluster.node(node).repair().snapshot(status -> lags.addAll(status.lag().lags()));
        cluster.advanceMillis(1);
        return lags.stream().filter(lag -> lag.kind() == Lag.Kind.STRONG).map(Lag::member).toList();
    }

    @Test
    void peerWhoseDigestsDoNotArriveIsNotConfirmed() {
        load(0, 100);
        cluster.setMessageFilter((_, message) -> !(message instanceof RegisterRequest.TreeNode));
        vote(100, 1, RangeCluster.state(1, "added"), List.of("n1", "n2"));

        restartAll();
        cluster.advanceMillis(60_000);
        assertThat(states("n3")).hasSize(100);
        assertThat(membersThatLagBehind("n1")).contains("n3");

        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(120_000);
        assertAllHaveTheSameVersions(101);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2_999})
    @Tag("ci")
    void missedVoteAtEitherEndOfACollectionIsFound(int number) {
        bucket = "~items@";
        load(0, 3_000);
        vote(number, 2, RangeCluster.state(2, "new"), List.of("n1", "n2"));

        restartAll();

        assertAllHaveTheSameVersions(3_000);
    }

    @Test
    void abandonedIntentIsFoundWithoutARestart() {
        load(0, 10);
        vote(3, 2, withIntent(RangeCluster.state(1, "v")), NODES);

        cluster.advanceMillis(TransactionCleanup.ABANDONED_AFTER_MILLIS + 1_000);
        sweep(cluster, NODES);

        NODES.forEach(node -> assertThat(states(node)).noneMatch(state -> state.intent() != null));
    }
}
