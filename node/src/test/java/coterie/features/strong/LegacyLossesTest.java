package coterie.features.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.migration.OldMetadata;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.storage.PendingRepairChange;
import coterie.storage.row.LossMarker;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.RecordLookup;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plants losses as releases before 0.8.0 stored them, while the nodes wait for the migration. They
 * must keep their meaning after it: a lost key never reads as absent.
 */
class LegacyLossesTest extends LossScenario {
    private static final Member NEW = Member.of(new NodeId("new"));

    private final String second = nodes.get(1);
    private final String third = nodes.getLast();

    /** The forms in which a replica can have lost {@link #KEY}. */
    enum Stored {
        /** An empty unverified record, and a marker on its partition. */
        KEY,
        /** Such a record whose recovery had not ended, and which therefore has no marker. */
        UNMARKED_KEY,
        RANGE,
        /** Damage that had not been assessed. */
        DAMAGE
    }

    LegacyLossesTest() {
        super(ClusterVersion.PREVIOUS);
    }

    private void restartAtOldVersion() {
        nodes.forEach(cluster::stop);
        cluster.replaceMetadata(OldMetadata.at(ClusterVersion.V0_7, cluster.metadata()));
        nodes.forEach(cluster::start);
        cluster.advanceMillis(2_000);
    }

    private void mark(String node, PendingRepair marker) {
        cluster.engine(node)
                .updatePendingRepairs(new PendingRepairChange.MarkPending(marker), () -> {});
        cluster.advanceMillis(20);
    }

    private void plant(Stored form, int n) {
        plant(form, n, nodes.subList(0, n));
    }

    private void plant(Stored form, int n, List<String> replicas) {
        setN("b@", n, true);
        if (form == Stored.KEY || form == Stored.UNMARKED_KEY) {
            put(KEY, VALUE, n, Quorum.Kind.STRICT);
            put(key(1), VALUE, n, Quorum.Kind.STRICT);
        }
        restartAtOldVersion();
        for (String node : replicas) {
            switch (form) {
                case KEY -> {
                    storeOldLostRecord(node);
                    mark(node, LossMarker.KEYS.in(partition));
                }
                case UNMARKED_KEY -> storeOldLostRecord(node);
                case RANGE ->
                        mark(
                                node,
                                n == 1
                                        ? LossMarker.SINGLE_COPIES.in(partition)
                                        : LossMarker.upTo(n, partition));
                case DAMAGE ->
                        LossMarker.forUnknownKeys(partition, n == 1, true)
                                .forEach(marker -> mark(node, marker));
            }
        }
    }

    private void storeOldLostRecord(String node) {
        cluster.corrupt(node, KEY);
        cluster.store(node, KEY, Siblings.NONE, 1);
        RecordLookup stored = cluster.readLocal(node, KEY);
        assertThat(stored.siblings()).isEqualTo(Siblings.NONE);
        assertThat(stored.isLost()).isTrue();
    }

    /** The nodes start again first, so that they know only what is stored. */
    private void migrate(String... deadNodes) {
        nodes.forEach(cluster::stop);
        nodes.stream().filter(node -> !List.of(deadNodes).contains(node)).forEach(cluster::start);
        cluster.advanceMillis(6_000);
        cluster.upgrade(ClusterVersion.PREVIOUS);
    }

    private void settle() {
        cluster.advanceMillis(15_000);
    }

    private String getSloppy(int n) {
        return get(KEY, n, Quorum.Kind.SLOPPY);
    }

    private void beginReplacement(String node, boolean isDead) {
        cluster.beginRingChange(new RingChange.Replace(ScriptedCluster.id(node), NEW, isDead));
        cluster.start("new");
    }

    private void beginRaiseOfN() {
        setN("b@", 3, false);
        assertThat(cluster.metadata().bucket("b@").quorumChange().isInProgress()).isTrue();
    }

    static Stream<Arguments> losses() {
        return Stream.of(Stored.values())
                .flatMap(form -> Stream.of(1, 2, 3).map(n -> Arguments.of(form, n)));
    }

    @ParameterizedTest
    @MethodSource("losses")
    void readsFailFromTheFirstMomentUntilTheLossIsAccepted(Stored form, int n) {
        plant(form, n);

        migrate();

        assertThat(getSloppy(n)).isIn("lost", "undecided");
        settle();
        assertThat(get(n)).isEqualTo("lost");
        acceptLoss();
        assertThat(get(n)).isEqualTo("absent");
    }

    @ParameterizedTest
    @MethodSource("losses")
    void lossMovesWithARingChangeThatWasInProgress(Stored form, int n) {
        plant(form, n);
        beginReplacement(owner, false);

        migrate();
        finishRingChange();
        cluster.crash(owner);

        assertThat(get(n)).isEqualTo("lost");
        assertThat(lossesOf("new").count()).isPositive();
        boolean isRange = form == Stored.RANGE || form == Stored.DAMAGE;
        assertThat(list("unconfigured")).isEqualTo(isRange && n == 3 ? "lost" : "0 keys");
    }

    @ParameterizedTest
    @EnumSource
    void lossOutlastsTheReplacementOfAMemberThatWasDownAtTheMigration(Stored form) {
        plant(form, 2);
        coordinator = second;

        migrate(third);
        settle();
        beginReplacement(third, true);
        finishRingChange();
        cluster.beginRingChange(
                new RingChange.Replace(
                        ScriptedCluster.id(owner), Member.of(new NodeId("newer")), false));
        cluster.start("newer");
        finishRingChange();
        coordinator = "newer";

        assertThat(getSloppy(2)).isEqualTo("lost");
    }

    /** The other replica's markers never reach the log. */
    @ParameterizedTest
    @EnumSource
    void lossOutlastsTheReplacementOfADeadReplicaThatHadItToo(Stored form) {
        plant(form, 2);
        beginReplacement(second, true);

        migrate(second);
        finishRingChange();
        cluster.crash(owner);

        assertThat(getSloppy(2)).isIn("lost", "undecided");
    }

    @ParameterizedTest
    @EnumSource
    void replicaThatWasDownAtTheMigrationConvertsItsLossLater(Stored form) {
        plant(form, 1);
        migrate(owner);
        settle();

        cluster.start(owner);
        beginReplacement(owner, false);
        finishRingChange();
        cluster.crash(owner);

        assertThat(getSloppy(1)).isEqualTo("lost");
    }

    @ParameterizedTest
    @EnumSource
    void raiseOfNThatWasInProgressCopiesTheLossAndEnds(Stored form) {
        plant(form, 1);
        beginRaiseOfN();

        migrate();

        assertThat(getSloppy(3)).isIn("lost", "undecided");
        assertThat(mayEndChangeOfN()).isTrue();
        setN("b@", 3, true);
        cluster.crash(owner);
        assertThat(getSloppy(3)).isIn("lost", "undecided");
    }

    @ParameterizedTest
    @EnumSource
    void raiseOfNCopiesALossThatNobodyReads(Stored form) {
        plant(form, 1);
        beginRaiseOfN();

        migrate();

        assertThat(mayEndChangeOfN()).isTrue();
        setN("b@", 3, true);
        cluster.crash(owner);
        assertThat(getSloppy(3)).isIn("lost", "undecided");
    }

    @Test
    void raiseOfNWaitsUntilALostRangeIsInTheLog() {
        plant(Stored.RANGE, 1);
        beginRaiseOfN();
        cluster.setCanCommit(false);

        migrate();

        assertThat(mayEndChangeOfN()).isFalse();
        cluster.setCanCommit(true);
        assertThat(mayEndChangeOfN()).isTrue();
    }

    @Test
    void ringChangeWaitsUntilALostRangeIsInTheLog() {
        plant(Stored.RANGE, 1);
        beginReplacement(owner, false);
        cluster.setCanCommit(false);

        migrate();
        runTransfers();

        assertThat(cluster.fetchesLeft()).isPositive();
        cluster.setCanCommit(true);
        finishRingChange();
        assertThat(cluster.metadata().losses().lostN(partition)).isOne();
    }

    @Test
    void lostKeyReachesAReplicaThatWasRefilledBeforeTheMigration() {
        plant(Stored.KEY, 2);
        cluster.stop(second);
        cluster.wipe(second);
        cluster.start(second);
        cluster.engine(second)
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});

        migrate();
        settle();

        assertThat(cluster.readLocal(second, KEY).siblings()).isEqualTo(Siblings.LOST);
    }

    @Test
    void keyThatAwaitedRecoveryReachesADamagedReplica() {
        plant(Stored.UNMARKED_KEY, 2, List.of(owner));
        cluster.stop(second);
        emptyShard(second);
        cluster.start(second);

        migrate(second);
        settle();
        cluster.start(second);
        settle();

        assertThat(cluster.readLocal(second, KEY).siblings()).isEqualTo(Siblings.LOST);
    }

    @Test
    void keyThatAwaitedRecoveryIsRestoredFromAnIntactReplica() {
        plant(Stored.UNMARKED_KEY, 2, List.of(owner));

        migrate();

        settle();

        assertThat(get(2)).isEqualTo("found");
        assertNoLossRemains();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void droppedBucketStaysExempt(boolean isSizeKnown) {
        restartAtOldVersion();
        for (String node : nodes) {
            mark(
                    node,
                    isSizeKnown
                            ? LossMarker.upTo(3, partition)
                            : LossMarker.ALL_COPIES.in(partition));
            mark(node, LossMarker.excluding("b@", partition));
        }

        migrate();
        settle();

        assertThat(list("b@")).isEqualTo("0 keys");
        assertThat(list("other")).isEqualTo("lost");
        nodes.forEach(node -> assertThat(cluster.engine(node).pendingRepairs()).isEmpty());
    }

    @Test
    void bucketCanBeDroppedFromAConvertedLoss() {
        plant(Stored.RANGE, 3);
        migrate();
        settle();

        assertThat(deleteByPrefix("")).endsWith("keys");

        assertThat(list("b@")).isEqualTo("0 keys");
        assertThat(list("other")).isEqualTo("lost");
    }

    @ParameterizedTest
    @CsvSource({"2, 0 keys", "3, lost"})
    void lossOfUnknownSizeFromRelease060GetsItsSize(int damagedNodes, String withThreeCopies) {
        setN("b@", 2, true);
        restartAtOldVersion();
        nodes.subList(0, damagedNodes)
                .forEach(node -> mark(node, LossMarker.ALL_COPIES.in(partition)));

        migrate();
        settle();

        assertThat(list("b@")).isEqualTo("lost");
        assertThat(list("other")).isEqualTo(withThreeCopies);
        nodes.forEach(node -> assertThat(cluster.engine(node).pendingRepairs()).isEmpty());
    }

    @Test
    void lossOfUnknownSizeCoversTheLargestNWhileOneOfItsReplicasIsDown() {
        setN("b@", 2, true);
        restartAtOldVersion();
        nodes.forEach(node -> mark(node, LossMarker.ALL_COPIES.in(partition)));
        coordinator = second;

        migrate(third);
        settle();

        assertThat(list("other")).isNotEqualTo("0 keys");
        cluster.start(third);
        settle();
        assertThat(list("other")).isEqualTo("lost");
    }
}
