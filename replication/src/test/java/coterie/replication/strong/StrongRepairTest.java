package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.cells;
import static coterie.replication.strong.StrongScriptedCluster.change;
import static coterie.replication.strong.StrongScriptedCluster.first;
import static coterie.replication.strong.StrongScriptedCluster.key;
import static coterie.replication.strong.StrongScriptedCluster.primaries;
import static coterie.replication.strong.StrongScriptedCluster.read;
import static coterie.replication.strong.StrongScriptedCluster.send;
import static coterie.replication.strong.StrongScriptedCluster.start;
import static coterie.replication.strong.StrongScriptedCluster.sweep;
import static coterie.replication.strong.StrongScriptedCluster.write;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongStatus;
import coterie.replication.membership.metadata.Command;
import coterie.replication.strong.register.Register;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.RegisterRequest;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.PartitionId;
import coterie.ring.RingChange;
import coterie.storage.table.CellRows;
import coterie.storage.table.ShardTable;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** What becomes of registers that nobody reads, and of those whose replicas are lost. */
class StrongRepairTest {

    private static final List<String> NODES = List.of("n1", "n2", "n3");

    /** After which a node has swept of its own accord. */
    private static final long SWEPT_MILLIS = 3 * SweepScheduler.SETTLE_NANOS / 1_000_000;

    private final ScriptedCluster troupe = StrongScriptedCluster.founded(NODES.size());

    /** The values that the node has voted for, or heard of. */
    private List<String> values(String node) {
        return cells(troupe, node).stream()
                .flatMap(one -> Stream.ofNullable(RegisterCell.of(one.cell())))
                .flatMap(cell -> Stream.ofNullable(cell.register().state().content()))
                .map(content -> new String(content.bytes(), UTF_8))
                .toList();
    }

    private void loseDisks(String... nodes) {
        for (String node : nodes) {
            troupe.crash(node);
            troupe.wipe(node);
        }
        for (String node : nodes) {
            start(troupe, node);
        }
        troupe.pass(5_000);
    }

    private void acceptLoss() {
        troupe.agree(new Command.AcceptLoss(troupe.membership().epoch()));
        troupe.pass(SWEPT_MILLIS);
    }

    @Test
    void aReplicaThatWasDownGetsWhatItMissedPageByPage() {
        troupe.crash("n3");
        IntStream.range(0, 600).forEach(i -> change(troupe, "n1", "k" + i, "v"));
        troupe.pass(SWEPT_MILLIS);

        start(troupe, "n3");
        troupe.pass(SWEPT_MILLIS);

        assertThat(values("n3")).hasSize(600);
    }

    @Test
    void aRoundComparesOnlyTheRegistersThatHaveChangedAndRepairsThem() {
        IntStream.range(0, 300).forEach(i -> change(troupe, "n1", "k" + i, "old"));
        troupe.pass(SWEPT_MILLIS);
        sweep(troupe, NODES);
        int earlier = troupe.said("n1", RegisterRequest.Compare.class).size();

        troupe.onArrival((to, message) ->
                !(to.equals(ScriptedCluster.id("n3")) && message instanceof RegisterRequest<?>));
        change(troupe, "n1", "k7", "new");
        sweep(troupe, List.of("n1"));
        assertThat(values("n3")).doesNotContain("new");
        troupe.onArrival((_, _) -> true);
        troupe.pass(SWEPT_MILLIS);
        sweep(troupe, List.of("n1"));

        assertThat(values("n3")).containsOnlyOnce("new");
        assertThat(troupe.said("n1", RegisterRequest.Compare.class).stream().skip(earlier))
                .isNotEmpty()
                .allSatisfy(compare -> assertThat(compare.ballots()).containsOnlyKeys(key("k7")));
    }

    @Test
    void aDamagedRegisterIsRepairedThoughNobodyReadsIt() {
        change(troupe, "n1", "k", "v");
        troupe.damage("n2", key("k"));
        assertThat(values("n2")).isEmpty();

        sweep(troupe, List.of("n2"));

        assertThat(values("n2")).containsExactly("v");
    }

    @Test
    void aTombstoneStaysUntilEveryReplicaHasVotedForIt() {
        change(troupe, "n1", "k", "v");
        troupe.crash("n3");
        change(troupe, "n1", "k", null);
        troupe.pass(SWEPT_MILLIS);
        assertThat(cells(troupe, "n1")).hasSize(1);

        start(troupe, "n3");
        troupe.pass(SWEPT_MILLIS);
        sweep(troupe, NODES);

        NODES.forEach(node -> assertThat(cells(troupe, node)).isEmpty());
        assertThat(read(troupe, "n3", "k")).isEqualTo("Absent");
    }

    @Test
    void aPromiseWithoutAValueLeavesNothing() {
        change(troupe, "n1", "never written", null);
        assertThat(cells(troupe, "n1")).hasSize(1);

        troupe.pass(SWEPT_MILLIS);

        NODES.forEach(node -> assertThat(cells(troupe, node)).isEmpty());
    }

    @Test
    void aValueOutlastsTheLossOfEveryDiskInTurn() {
        change(troupe, "n1", "k", "v");

        NODES.forEach(this::loseDisks);

        assertThat(read(troupe, "n1", "k")).isEqualTo("v");
    }

    /** So it is after {@code recover}. */
    @Test
    void replicasThatSkipEpochsKeepTheirRegisters() {
        change(troupe, "n1", "k", "v");

        troupe.agree(new Command.NewGeneration(new Epoch(1_000_000)));

        assertThat(read(troupe, "n1", "k")).isEqualTo("v");
    }

    @Test
    void aReplicaThatStaysInAShorterListLearnsWhatItMissed() {
        troupe.crash("n3");
        change(troupe, "n1", "k", "v");
        start(troupe, "n3");

        troupe.begin(new RingChange.Leave(ScriptedCluster.id("n1"), true));
        troupe.pass(3_000);

        assertThat(troupe.node("n3").strongKeys().strongStatus()).isEqualTo(StrongStatus.NONE);
        assertThat(values("n3")).containsExactly("v");
    }

    private void reshape(String node, int weight) {
        troupe.begin(
                new RingChange.Reshape(
                        new Member(ScriptedCluster.id(node), Member.DEFAULT_ZONE, weight)));
        for (int step = 0; step < 2; step++) {
            troupe.pass(2_000);
            troupe.advance();
        }
        troupe.pass(SWEPT_MILLIS);
    }

    private void addFourth() {
        troupe.join("n4");
        start(troupe, "n4");
        for (int step = 0; step < 2; step++) {
            troupe.pass(2_000);
            troupe.advance();
        }
    }

    @Test
    void aReplicaThatLeftAndCameBackWhileItWasDownBringsNoDeletedValueBack() {
        addFourth();
        List<String> keys = IntStream.range(0, 20).mapToObj(i -> "k" + i).toList();
        keys.forEach(key -> change(troupe, "n1", key, "v"));
        troupe.crash("n4");
        reshape("n4", 0);
        keys.forEach(key -> change(troupe, "n1", key, null));
        troupe.pass(2_000);
        sweep(troupe, NODES);
        assertThat(cells(troupe, "n1")).isEmpty();
        reshape("n4", 1);

        start(troupe, "n4");
        troupe.pass(SWEPT_MILLIS);

        assertThat(cells(troupe, "n4")).isEmpty();
        keys.forEach(key -> assertThat(read(troupe, "n4", key)).isEqualTo("Absent"));
    }

    @Test
    void aReplicaThatIsInNoListRemovesItsRegisters() {
        IntStream.range(0, 20).forEach(i -> change(troupe, "n1", "k" + i, "v"));
        addFourth();

        reshape("n1", 0);

        assertThat(cells(troupe, "n1")).isEmpty();
        assertThat(values("n4")).hasSize(20);
    }

    @Test
    void withTwoDisksLostAKeyIsSilentUntilTheLossIsAccepted() {
        change(troupe, "n1", "k", "v");
        loseDisks("n2", "n3");
        assertThat(read(troupe, "n2", "k")).isEqualTo("QuorumNotMet");
        assertThat(troupe.node("n2").strongKeys().strongStatus().lostPartitions()).isEqualTo(4);

        acceptLoss();

        assertThat(read(troupe, "n2", "k")).isEqualTo("v");
        assertThat(troupe.node("n2").strongKeys().strongStatus()).isEqualTo(StrongStatus.NONE);
    }

    @Test
    void anOldDirectoryThatNoMemberHasAnsweredYetCountsInNoQuorum() {
        change(troupe, "n1", "k", "old");
        troupe.stop("n1");
        ScriptedCluster.DirectoryCopy backup = troupe.copy("n1");
        start(troupe, "n1");
        troupe.crash("n2");
        change(troupe, "n1", "k", "new");
        List.of("n1", "n3").forEach(troupe::crash);
        troupe.putBack("n1", backup);
        troupe.onArrival((to, message) ->
                !(message instanceof WitnessReply && to.equals(ScriptedCluster.id("n1"))));
        List.of("n1", "n2").forEach(node -> start(troupe, node));
        troupe.pass(10_000);

        assertThat(read(troupe, "n2", "k")).isEqualTo("QuorumNotMet");

        troupe.onArrival((_, _) -> true);
        start(troupe, "n3");
        troupe.pass(10_000);
        assertThat(read(troupe, "n2", "k")).isEqualTo("new");
    }

    @Test
    void theLastOfTwoWaitsForNoAnswerOfTheOneThatIsRemoved() {
        ScriptedCluster pair = StrongScriptedCluster.founded(2);
        change(pair, "n1", "k", "v");
        List.of("n1", "n2").forEach(pair::crash);
        start(pair, "n1");

        pair.begin(new RingChange.Remove(ScriptedCluster.id("n2"), true));
        pair.allMayFetch();
        pair.pass(20_000);

        assertThat(pair.fetchesLeft()).isZero();
        pair.advance();
        pair.advance();
        assertThat(read(pair, "n1", "k")).isEqualTo("v");
    }

    @Test
    void whatOnlyAnOldDirectoryHoldsIsSalvaged() {
        change(troupe, "n1", "k", "old");
        troupe.stop("n1");
        ScriptedCluster.DirectoryCopy backup = troupe.copy("n1");
        start(troupe, "n1");
        change(troupe, "n1", "k", "new");
        List.of("n1", "n2").forEach(troupe::crash);
        troupe.putBack("n1", backup);
        troupe.onArrival((_, message) -> !(message instanceof RegisterRequest.Fetch));
        troupe.wipe("n2");
        List.of("n1", "n2").forEach(node -> start(troupe, node));
        loseDisks("n3");
        troupe.onArrival((_, _) -> true);
        assertThat(read(troupe, "n1", "k")).isEqualTo("QuorumNotMet");

        acceptLoss();

        assertThat(read(troupe, "n3", "k")).isEqualTo("old");
    }

    @Test
    void anAcceptedLossCoversNoLaterDamage() {
        for (String value : List.of("first", "second")) {
            change(troupe, "n1", "k", value);
            troupe.damage("n2", key("k"));
            troupe.damage("n3", key("k"));
            sweep(troupe, NODES);
            assertThat(read(troupe, "n1", "k")).isEqualTo("QuorumNotMet");
            assertThat(troupe.node("n2").strongKeys().strongStatus().unrepairedKeys()).isOne();

            acceptLoss();

            assertThat(read(troupe, "n2", "k")).isEqualTo(value);
        }
    }

    @Test
    void aKeyCountsAsWaitingForAsLongAsItsRequestDoes() {
        List.of("n2", "n3").forEach(troupe::crash);
        List<StrongOutcome> answers = send(troupe, "n1", "k", write("v", null));
        troupe.pass(100);
        assertThat(troupe.node("n1").strongKeys().strongStatus().waitingKeys()).isOne();

        assertThat(first(troupe, answers)).isInstanceOf(Failure.QuorumNotMet.class);

        assertThat(troupe.node("n1").strongKeys().strongStatus().waitingKeys()).isZero();
    }

    /** Or each write to a neighbour would raise it above the ballot of the next repair. */
    @Test
    void aDamagedRegisterStoresItsPromiseAtItsFirstRejection() {
        String node = primaries(troupe, "k").getLast();
        change(troupe, node, "k", "v");
        troupe.damage(node, key("k"));

        change(troupe, node, "k", "w");

        assertThat(RegisterCell.of(cells(troupe, node).getFirst().cell()))
                .isNotNull()
                .matches(cell -> cell.register().knowledge() == Register.Knowledge.DAMAGED);
    }

    @Test
    void withFullDisksWritesFailAtOnceWhileDeletesAndAJoinGoOn() {
        IntStream.range(0, 20).forEach(i -> change(troupe, "n1", "k" + i, "v"));
        NODES.forEach(node -> troupe.disk(node).fill(false));
        troupe.pass(100);
        List<StrongOutcome> rejected = send(troupe, "n1", "new", write("v", null));
        troupe.pass(100);
        assertThat(rejected).containsExactly(Failure.StorageFull.FULL);

        troupe.join("n4");
        start(troupe, "n4");
        troupe.pass(2_000);

        NODES.forEach(node ->
                assertThat(troupe.node(node).strongKeys().strongStatus())
                        .isEqualTo(StrongStatus.NONE));
        change(troupe, "n1", "k0", null);
    }

    @Test
    void aDamagedOwnCellIsFoundAndCountsAsALostDisk() {
        change(troupe, "n1", "k", "v");
        troupe.shard("n2").drain();
        troupe.pass(20);
        PartitionId partition = troupe.membership().ring().partitioner().of(key("k"));
        assertThat(troupe.disk("n2").corrupt(ShardTable.CELLS, CellRows.ownKey(partition)))
                .isTrue();

        sweep(troupe, List.of("n2"));

        assertThat(troupe.membership().epoch()).isEqualTo(new Epoch(2));
        troupe.crash("n1");
        assertThat(read(troupe, "n2", "k")).isEqualTo("v");
    }

    @Test
    void noKeyCountsAsUnrepairedByASweepOfAnEarlierEpoch() {
        change(troupe, "n1", "k", "v");
        troupe.damage("n2", key("k"));
        troupe.crash("n3");
        sweep(troupe, List.of("n2"));
        assertThat(troupe.node("n2").strongKeys().strongStatus().unrepairedKeys()).isOne();

        troupe.join("n4");

        assertThat(troupe.node("n2").strongKeys().strongStatus().unrepairedKeys()).isZero();
    }
}
