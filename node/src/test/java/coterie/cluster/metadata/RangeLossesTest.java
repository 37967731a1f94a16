package coterie.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.Command.Damaged.SingleCopies;
import coterie.cluster.testkit.TestMetadata;
import coterie.cluster.testkit.TestRings;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what the metadata log makes of reports. {@code ClaimTest} tries their orders. */
class RangeLossesTest {
    private static final PartitionId PARTITION = PartitionId.of(1);
    private static final int NO_OWN_N = Integer.MAX_VALUE;

    private ClusterMetadata state = TestMetadata.of(TestRings.ringOf(3, 4));

    private void apply(Command command) {
        CommandResult result = state.apply(command);
        assertThat(result.rejection()).isNull();
        state = result.state();
    }

    private NodeId replica(int index) {
        return state.membership().ring().replicas(PARTITION).nodes().get(index);
    }

    private void damage(int index, SingleCopies singleCopies) {
        apply(new Command.Damaged(replica(index), Set.of(PARTITION), singleCopies));
    }

    private void setN(String bucket, int n) {
        BucketProperties base = BucketProperties.DEFAULT;
        apply(
                new Command.SetBucket(
                        bucket,
                        new BucketProperties(n, base.r(), base.w(), base.kind(), base.conflict()),
                        true));
    }

    private boolean isLost(String bucket) {
        return state.losses().isLost(PARTITION, bucket, NO_OWN_N);
    }

    private Epoch epoch() {
        return state.membership().epoch();
    }

    @ParameterizedTest
    @CsvSource({"NONE, 1, 0", "UNKNOWN, 1, 1", "UNKNOWN, 2, 0", "SOME, 3, 1"})
    void firstReplicaLosesOnlyCopiesIfItMayHaveHadSome(
            SingleCopies singleCopies, int n, int lostN) {
        setN("b", n);

        damage(0, singleCopies);

        assertThat(state.losses().lostN(PARTITION)).isEqualTo(lostN);
    }

    @Test
    void onlyCopiesOfOneRegionSurviveInAnother() {
        state =
                TestMetadata.of(
                        Ring.initial(
                                List.of(
                                        new Member(new NodeId("a"), "z", 1, "east"),
                                        new Member(new NodeId("b"), "z", 1, "west")),
                                4));
        setN("b", 1);

        damage(0, SingleCopies.SOME);
        assertThat(isLost("b")).isFalse();
        damage(1, SingleCopies.NONE);
        assertThat(isLost("b")).isTrue();
    }

    @Test
    void laterChangesOfNNeitherEndNorSpreadALoss() {
        setN("lost", 2);
        damage(0, SingleCopies.NONE);
        damage(1, SingleCopies.NONE);

        setN("lost", 3);
        setN("new", 1);

        assertThat(isLost("lost")).isTrue();
        assertThat(isLost("new")).isFalse();
    }

    @Test
    void comparisonOfAnEarlierEpochDoesNotCount() {
        damage(0, SingleCopies.NONE);
        Command compared = new Command.Compared(replica(0), Set.of(PARTITION), epoch());
        damage(1, SingleCopies.NONE);

        apply(compared);

        assertThat(state.losses().damagedOn(replica(0))).containsExactly(PARTITION);
    }

    @Test
    void delayedAcceptanceGivesUpNoLaterLoss() {
        Command accept = new Command.AcceptLostRanges(epoch(), null);
        damage(0, SingleCopies.SOME);

        assertThat(state.apply(accept).rejection()).isNotNull();
    }

    @Test
    void operatorsEpochSurvivesReportsAndAcceptancesButNoOtherChange() {
        Epoch beforeChange = epoch();
        apply(new Command.BeginEpoch());
        Epoch seen = epoch();
        damage(0, SingleCopies.SOME);
        apply(new Command.AcceptLostRanges(epoch(), "dropped"));
        apply(new Command.AcceptLostRanges(epoch(), null));

        assertThat(state.allowsAcceptanceAt(seen)).isTrue();
        assertThat(state.allowsAcceptanceAt(beforeChange)).isFalse();
        assertThat(state.allowsAcceptanceAt(epoch().next())).isFalse();

        apply(new Command.BeginEpoch());
        assertThat(state.allowsAcceptanceAt(seen)).isFalse();
        damage(1, SingleCopies.NONE);
        assertThat(state.allowsAcceptanceAt(seen)).isFalse();
    }

    @Test
    void repeatedAcceptanceOfStrongKeysIsRejected() {
        apply(new Command.SetStrongCopies(3));
        apply(new Command.SetDisk(replica(0), 7));
        Command accept = new Command.AcceptLoss(epoch());
        damage(0, SingleCopies.SOME);

        apply(accept);

        assertThat(state.strong().lossAcceptedAt()).isEqualTo(epoch());
        assertThat(state.apply(accept).rejection()).isNotNull();
    }

    @Test
    void restoredClusterKeepsLostRangesButNoDamage() {
        damage(0, SingleCopies.SOME);

        RangeLosses restored = state.losses().withoutDamage();

        assertThat(restored.lostN(PARTITION)).isEqualTo(1);
        assertThat(restored.isDamagedAnywhere(PARTITION)).isFalse();
    }

    @Test
    void droppedBucketIsExemptOnlyFromEarlierLossesAndRepeatedReportsAddNothing() {
        setN("b", 1);
        damage(0, SingleCopies.SOME);
        apply(new Command.AcceptLostRanges(epoch(), "b"));
        assertThat(isLost("b")).isFalse();

        for (int i = 0; i < 10; i++) {
            damage(0, SingleCopies.SOME);
        }

        assertThat(isLost("b")).isTrue();
        assertThat(state.losses().lost()).hasSize(2);
    }

    @Test
    void commandsAndTheStateHaveAStableEncoding() {
        NodeId n1 = new NodeId("n1");
        List<Command> commands =
                List.of(
                        new Command.Damaged(n1, Set.of(PARTITION), SingleCopies.NONE),
                        new Command.Compared(n1, Set.of(PARTITION), new Epoch(9)),
                        new Command.Lost(Set.of(PARTITION), 2, Set.of(7L)),
                        new Command.AcceptLostRanges(new Epoch(9), "b"));
        commands.subList(0, 3).forEach(this::apply);

        assertThat(commands)
                .map(command -> HexFormat.of().formatHex(MetadataCodec.encode(command)))
                .containsExactly(
                        "011d" + "026e31" + "010001" + "00",
                        "011e" + "026e31" + "010001" + "09",
                        "011f" + "010001" + "02" + "010000000000000007",
                        "0120" + "09" + "0162");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(state)))
                .endsWith(
                        "01"
                                + "026e31"
                                + "010001"
                                + "01"
                                + "010001"
                                + "02"
                                + "01000000000000000700"
                                + "0000000000000001"
                                + "0000000000000003"
                                // No missed ring changes follow, and no hints are being drained.
                                + "00000900");
    }
}
