package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.awaitOutcome;
import static coterie.features.strong.StrongScriptedCluster.key;
import static coterie.features.strong.StrongScriptedCluster.primaries;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.read;
import static coterie.features.strong.StrongScriptedCluster.registerRows;
import static coterie.features.strong.StrongScriptedCluster.send;
import static coterie.features.strong.StrongScriptedCluster.start;
import static coterie.features.strong.StrongScriptedCluster.sweep;
import static coterie.features.strong.StrongScriptedCluster.unconditionalWrite;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.metadata.Command;
import coterie.cluster.register.Register;
import coterie.cluster.status.StrongStatus;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StoredRegister;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.repair.LossAcceptance;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.RingChange;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests background repair and purging of registers, and recovery from lost replicas. */
class StrongRepairTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    /** Long enough for a scheduled sweep to run. */
    private static final long SWEEP_WAIT_MILLIS = 3 * SweepScheduler.START_DELAY_NANOS / 1_000_000;

    private ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());

    /** The values in the node's registers, whether it voted for them or copied them. */
    private List<String> storedValues(String node) {
        return registerRows(cluster, node).stream()
                .flatMap(entry -> Stream.ofNullable(StoredRegister.decode(entry.row())))
                .flatMap(stored -> Stream.ofNullable(stored.register().state().content()))
                .map(content -> new String(content.bytes(), UTF_8))
                .toList();
    }

    private void loseDisks(String... nodes) {
        for (String node : nodes) {
            cluster.crash(node);
            cluster.wipe(node);
        }
        for (String node : nodes) {
            start(cluster, node);
        }
        cluster.advanceMillis(5_000);
    }

    private void acceptLoss() {
        cluster.applyMetadata(new Command.AcceptLoss(cluster.membership().epoch()));
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
    }

    @Test
    void restartedReplicaReceivesSeveralPagesOfMissedWrites() {
        cluster.crash("n3");
        IntStream.range(0, 600).forEach(i -> putOrDelete(cluster, "n1", "k" + i, "v"));
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);

        start(cluster, "n3");
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);

        assertThat(storedValues("n3")).hasSize(600);
    }

    @Test
    void sweepRepairsCorruptRegisterWithoutARead() {
        putOrDelete(cluster, "n1", "k", "v");
        cluster.corrupt("n2", key("k"));
        assertThat(storedValues("n2")).isEmpty();

        sweep(cluster, List.of("n2"));

        assertThat(storedValues("n2")).containsExactly("v");
    }

    @Test
    void aTombstoneStaysUntilEveryReplicaHasVotedForIt() {
        putOrDelete(cluster, "n1", "k", "v");
        cluster.crash("n3");
        putOrDelete(cluster, "n1", "k", null);
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
        assertThat(registerRows(cluster, "n1")).hasSize(1);

        start(cluster, "n3");
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
        sweep(cluster, NODES);

        NODES.forEach(node -> assertThat(registerRows(cluster, node)).isEmpty());
        assertThat(read(cluster, "n3", "k")).isEqualTo("Absent");
    }

    @Test
    void registerWithOnlyAPromiseIsPurged() {
        putOrDelete(cluster, "n1", "never written", null);
        assertThat(registerRows(cluster, "n1")).hasSize(1);

        cluster.advanceMillis(SWEEP_WAIT_MILLIS);

        NODES.forEach(node -> assertThat(registerRows(cluster, node)).isEmpty());
    }

    @Test
    void valueSurvivesLossOfAllDisksOneAtATime() {
        putOrDelete(cluster, "n1", "k", "v");

        NODES.forEach(this::loseDisks);

        assertThat(read(cluster, "n1", "k")).isEqualTo("v");
    }

    /** The {@code recover} command skips epochs like this. */
    @Test
    void replicasThatSkipEpochsKeepTheirRegisters() {
        putOrDelete(cluster, "n1", "k", "v");

        cluster.applyMetadata(new Command.NewGeneration(new Epoch(1_000_000)));

        assertThat(read(cluster, "n1", "k")).isEqualTo("v");
    }

    @Test
    void remainingReplicaCatchesUpWhenTheReplicaSetShrinks() {
        cluster.crash("n3");
        putOrDelete(cluster, "n1", "k", "v");
        start(cluster, "n3");

        cluster.beginRingChange(new RingChange.Leave(ScriptedCluster.id("n1"), true));
        cluster.advanceMillis(3_000);

        assertThat(cluster.node("n3").strongKeys().strongStatus()).isEqualTo(StrongStatus.NONE);
        assertThat(storedValues("n3")).containsExactly("v");
    }

    private void changeWeight(String node, int weight) {
        cluster.beginRingChange(
                new RingChange.Reshape(
                        new Member(ScriptedCluster.id(node), Member.DEFAULT_ZONE, weight)));
        for (int step = 0; step < 2; step++) {
            cluster.advanceMillis(2_000);
            cluster.advanceRingChange();
        }
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);
    }

    private void addFourthNode() {
        cluster.join("n4");
        start(cluster, "n4");
        for (int step = 0; step < 2; step++) {
            cluster.advanceMillis(2_000);
            cluster.advanceRingChange();
        }
    }

    @Test
    void replicaRemovedAndReaddedWhileDownDoesNotResurrectDeletedValues() {
        addFourthNode();
        List<String> keys = IntStream.range(0, 20).mapToObj(i -> "k" + i).toList();
        keys.forEach(key -> putOrDelete(cluster, "n1", key, "v"));
        cluster.crash("n4");
        changeWeight("n4", 0);
        keys.forEach(key -> putOrDelete(cluster, "n1", key, null));
        cluster.advanceMillis(2_000);
        sweep(cluster, NODES);
        assertThat(registerRows(cluster, "n1")).isEmpty();
        changeWeight("n4", 1);

        start(cluster, "n4");
        cluster.advanceMillis(SWEEP_WAIT_MILLIS);

        assertThat(registerRows(cluster, "n4")).isEmpty();
        keys.forEach(key -> assertThat(read(cluster, "n4", key)).isEqualTo("Absent"));
    }

    @Test
    void nodeThatIsNoLongerAReplicaRemovesItsRegisters() {
        IntStream.range(0, 20).forEach(i -> putOrDelete(cluster, "n1", "k" + i, "v"));
        addFourthNode();

        changeWeight("n1", 0);

        assertThat(registerRows(cluster, "n1")).isEmpty();
        assertThat(storedValues("n4")).hasSize(20);
    }

    @Test
    void keyIsUnavailableAfterTwoDiskLossesUntilTheLossIsAccepted() {
        putOrDelete(cluster, "n1", "k", "v");
        loseDisks("n2", "n3");
        assertThat(read(cluster, "n2", "k")).isEqualTo("QuorumNotMet");
        assertThat(cluster.node("n2").strongKeys().strongStatus().lostPartitions()).isEqualTo(4);

        acceptLoss();

        assertThat(read(cluster, "n2", "k")).isEqualTo("v");
        assertThat(cluster.node("n2").strongKeys().strongStatus()).isEqualTo(StrongStatus.NONE);
    }

    @Test
    void restoredDirectoryCountsInNoQuorumUntilAMemberReplies() {
        putOrDelete(cluster, "n1", "k", "old");
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy backup = cluster.copyDirectory("n1");
        start(cluster, "n1");
        cluster.crash("n2");
        putOrDelete(cluster, "n1", "k", "new");
        List.of("n1", "n3").forEach(cluster::crash);
        cluster.restoreDirectory("n1", backup);
        cluster.setMessageFilter((to, message) ->
                !(message instanceof WitnessReply && to.equals(ScriptedCluster.id("n1"))));
        List.of("n1", "n2").forEach(node -> start(cluster, node));
        cluster.advanceMillis(10_000);

        assertThat(read(cluster, "n2", "k")).isEqualTo("QuorumNotMet");

        cluster.setMessageFilter((_, _) -> true);
        start(cluster, "n3");
        cluster.advanceMillis(10_000);
        assertThat(read(cluster, "n2", "k")).isEqualTo("new");
    }

    @Test
    void survivorOfTwoNodesDoesNotWaitForTheRemovedNode() {
        ScriptedCluster pair = StrongScriptedCluster.bootstrap(2);
        putOrDelete(pair, "n1", "k", "v");
        List.of("n1", "n2").forEach(pair::crash);
        start(pair, "n1");

        pair.beginRingChange(new RingChange.Remove(ScriptedCluster.id("n2"), true));
        pair.allowTransfers();
        pair.advanceMillis(20_000);

        assertThat(pair.fetchesLeft()).isZero();
        pair.advanceRingChange();
        pair.advanceRingChange();
        assertThat(read(pair, "n1", "k")).isEqualTo("v");
    }

    @Test
    void valueHeldOnlyByARestoredDirectoryIsSalvaged() {
        putOrDelete(cluster, "n1", "k", "old");
        cluster.stop("n1");
        ScriptedCluster.DirectoryCopy backup = cluster.copyDirectory("n1");
        start(cluster, "n1");
        putOrDelete(cluster, "n1", "k", "new");
        List.of("n1", "n2").forEach(cluster::crash);
        cluster.restoreDirectory("n1", backup);
        cluster.setMessageFilter((_, message) -> !(message instanceof RegisterRequest.Fetch));
        cluster.wipe("n2");
        List.of("n1", "n2").forEach(node -> start(cluster, node));
        loseDisks("n3");
        cluster.setMessageFilter((_, _) -> true);
        assertThat(read(cluster, "n1", "k")).isEqualTo("QuorumNotMet");

        acceptLoss();

        assertThat(read(cluster, "n3", "k")).isEqualTo("old");
    }

    @Test
    void acceptedLossDoesNotCoverLaterCorruption() {
        for (String value : List.of("first", "second")) {
            putOrDelete(cluster, "n1", "k", value);
            cluster.corrupt("n2", key("k"));
            cluster.corrupt("n3", key("k"));
            sweep(cluster, NODES);
            assertThat(read(cluster, "n1", "k")).isEqualTo("QuorumNotMet");
            assertThat(cluster.node("n2").strongKeys().strongStatus().unrepairedKeys()).isOne();

            acceptLoss();

            assertThat(read(cluster, "n2", "k")).isEqualTo(value);
        }
    }

    @Test
    void keyCountsAsWaitingUntilItsRequestEnds() {
        List.of("n2", "n3").forEach(cluster::crash);
        List<StrongOutcome> outcomes = send(cluster, "n1", "k", unconditionalWrite("v", null));
        cluster.advanceMillis(100);
        assertThat(cluster.node("n1").strongKeys().strongStatus().waitingKeys()).isOne();

        assertThat(awaitOutcome(cluster, outcomes)).isInstanceOf(Failure.QuorumNotMet.class);

        assertThat(cluster.node("n1").strongKeys().strongStatus().waitingKeys()).isZero();
    }

    /**
     * Until its promise is stored, a corrupt register counts as having promised the partition's
     * highest ballot. Writes to other keys keep raising that ballot, so a repair might never
     * succeed.
     */
    @Test
    void corruptRegisterStoresItsPromiseAtItsFirstRejection() {
        String node = primaries(cluster, "k").getLast();
        putOrDelete(cluster, node, "k", "v");
        cluster.corrupt(node, key("k"));

        putOrDelete(cluster, node, "k", "w");

        assertThat(StoredRegister.decode(registerRows(cluster, node).getFirst().row()))
                .isNotNull()
                .matches(stored ->
                        stored.register().voteIntegrity() == Register.VoteIntegrity.CORRUPT);
    }

    @Test
    void fullDisksRejectWritesImmediatelyButAllowDeletesAndAJoin() {
        IntStream.range(0, 20).forEach(i -> putOrDelete(cluster, "n1", "k" + i, "v"));
        NODES.forEach(node -> cluster.disk(node).fill(false));
        cluster.advanceMillis(100);
        // The replicas notice their full disks only at the first vote.
        List<StrongOutcome> first = send(cluster, "n1", "first", unconditionalWrite("v", null));
        cluster.advanceMillis(100);
        assertThat(first).singleElement().isInstanceOf(Failure.QuorumNotMet.class);
        List<StrongOutcome> rejected = send(cluster, "n1", "new", unconditionalWrite("v", null));
        cluster.advanceMillis(100);
        assertThat(rejected).containsExactly(Failure.StorageFull.FULL);

        cluster.join("n4");
        start(cluster, "n4");
        cluster.advanceMillis(2_000);

        NODES.forEach(node ->
                assertThat(cluster.node(node).strongKeys().strongStatus())
                        .isEqualTo(StrongStatus.NONE));
        putOrDelete(cluster, "n1", "k0", null);
    }

    @Test
    void acceptanceLearnsOfAnotherMembersUnrepairedKey() {
        putOrDelete(cluster, "n1", "k", "v");
        cluster.corrupt("n2", key("k"));
        cluster.crash("n3");
        sweep(cluster, List.of("n2"));
        List<LossAcceptance.Result> results = new ArrayList<>();

        cluster.node("n1").repair().acceptLosses(1_000_000_000L, results::add);
        cluster.advanceMillis(1_100);

        assertThat(results).containsExactly(LossAcceptance.Result.STRONG_KEYS_REMAIN);
    }

    @Test
    void ringChangeResetsTheCountOfUnrepairedKeys() {
        putOrDelete(cluster, "n1", "k", "v");
        cluster.corrupt("n2", key("k"));
        cluster.crash("n3");
        sweep(cluster, List.of("n2"));
        assertThat(cluster.node("n2").strongKeys().strongStatus().unrepairedKeys()).isOne();

        cluster.join("n4");

        assertThat(cluster.node("n2").strongKeys().strongStatus().unrepairedKeys()).isZero();
    }
}
