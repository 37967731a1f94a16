package coterie.replication.purge;

import static coterie.replication.ShardFixture.N1;
import static coterie.replication.ShardFixture.N2;
import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.replication.LoneShard;
import coterie.replication.hint.HintAges;
import coterie.replication.repair.PartitionPeer;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest.CollectTombstones;
import coterie.replication.repair.RepairRequest.Phase;
import coterie.replication.replica.PrunedContextEntries;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Merge;
import coterie.storage.update.Purge;
import coterie.storage.update.Slot;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a purge needs a current proof, an unchanged record, and the consent of all replicas.
 */
class TombstoneCollectorTest {

    private static final NodeId N3 = new NodeId("n3");
    private static final List<NodeId> PEERS = List.of(N2, N3);
    private static final Siblings TOMBSTONE = siblingsWithCounter(1, Tombstone.TOMBSTONE);

    private final LoneShard n1 = new LoneShard(3);
    private final Key key = n1.keyAt(0);
    private final PartitionId partition = n1.partitionOf(key);
    private TombstoneCollector collector = n1.shard.tombstoneCollector();

    @BeforeEach
    void deleteTheKey() {
        n1.store(key, TOMBSTONE);
        n1.flush();
        collector.start();
    }

    private void verifyWith(NodeId peer) {
        n1.shard.antiEntropy().compareNow(List.of(new PartitionPeer(partition, peer)));
        n1.settle();
        List<TreeView> roots = new ArrayList<>();
        n1.engine.readTreeNode(TreeQuery.root(partition, 3), roots::add);
        n1.settle();
        TreeView root = roots.getFirst();
        n1.reply(
                peer,
                (id, epoch) ->
                        new RepairReply.TreeDigests(
                                id, epoch, true, root.digest(), root.children()));
    }

    private void reportNoHints(NodeId... members) {
        n1.fixture.advanceMillis(2_000);
        Stream.of(members)
                .forEach(member ->
                        collector.onOldestHintReported(
                                member, n1.fixture.nowNanos(), HintAges.NO_HINTS));
        n1.fixture.advanceMillis(2_000);
    }

    /** Completes the proof, after which n1 proposes the purge. */
    private void prove() {
        PEERS.forEach(this::verifyWith);
        reportNoHints(N1, N2, N3);
    }

    private void reply(NodeId peer, boolean consents, CausalContext... prunable) {
        BitSet indexes = new BitSet();
        indexes.set(0, consents);
        n1.reply(
                peer,
                (id, epoch) -> new RepairReply.Collected(id, epoch, indexes, List.of(prunable)));
    }

    private Key otherKey() {
        return n1.keyWhere(other -> !other.equals(key) && n1.partitionOf(other).equals(partition));
    }

    private void allConsent() {
        PEERS.forEach(peer -> reply(peer, true));
    }

    private boolean consentsTo(Phase phase, Siblings version) {
        Purge purge =
                new Purge(
                        ExpectedVersion.of(key, new StoredRecord(version, 3, null, true)),
                        version.prunableEntries());
        PeerReply reply =
                n1.serve(
                        new CollectTombstones(
                                1,
                                n1.context.epoch(),
                                partition,
                                phase,
                                List.of(purge),
                                List.of()));
        return ((RepairReply.Collected) reply).indexes().get(0);
    }

    private boolean isPurged() {
        return n1.read(key) instanceof RecordLookup.Missing;
    }

    private void assertDeclines(Siblings version) {
        assertThat(Phase.values()).noneMatch(phase -> consentsTo(phase, version));
        assertThat(isPurged()).isFalse();
    }

    private void assertNoDropWasSent() {
        assertThat(n1.sent(CollectTombstones.class))
                .extracting(CollectTombstones::phase)
                .containsOnly(Phase.AGREE);
        assertThat(isPurged()).isFalse();
    }

    /** The context entries of superseded writes. */
    private static CausalContext entries(int from, int to) {
        return CausalContext.of(
                IntStream.range(from, to)
                        .mapToObj(actor -> new Dot(new Actor(100 + actor, 1), 1))
                        .toList(),
                List.of());
    }

    private static Siblings valueWith(CausalContext entries) {
        Sibling value = siblingsWithCounter(2).values().getFirst();
        return Siblings.of(entries.withAllUpTo(value.dot()), List.of(value));
    }

    @Test
    void proofNeedsASessionWithEveryReplica() {
        verifyWith(N3);
        reportNoHints(N1, N2, N3);

        assertDeclines(TOMBSTONE);
    }

    @Test
    void proofNeedsAReportFromEveryMemberThatIsNewerThanTheSessions() {
        PEERS.forEach(this::verifyWith);
        reportNoHints(N1, N3);
        assertDeclines(TOMBSTONE);

        collector.onOldestHintReported(N2, 0, HintAges.NO_HINTS);
        reportNoHints(N1, N3);
        assertDeclines(TOMBSTONE);

        reportNoHints(N2);
        assertThat(consentsTo(Phase.AGREE, TOMBSTONE)).isTrue();
        assertThat(isPurged()).isFalse();
    }

    @Test
    void proofDoesNotCoverALaterTombstone() {
        prove();
        n1.store(key, siblingsWithCounter(2, Tombstone.TOMBSTONE));
        n1.flush();
        reportNoHints(N1, N2, N3);

        assertDeclines(n1.read(key).siblings());
    }

    @Test
    void replicaDeclinesAnotherVersion() {
        prove();

        assertDeclines(siblingsWithCounter(2, Tombstone.TOMBSTONE));
    }

    @ParameterizedTest
    @ValueSource(strings = {"new epoch", "join", "feed", "write", "corruption", "overload"})
    void replicaWithdrawsItsConsentAfter(String event) {
        prove();
        assertThat(consentsTo(Phase.AGREE, TOMBSTONE)).isTrue();
        switch (event) {
            case "new epoch" -> collector.onRingChanged();
            case "join" -> n1.beginJoin();
            case "feed" ->
                    n1.apply(
                            new Command.SetBucket(
                                    "b", BucketProperties.DEFAULT.withFeed(600_000, 1)));
            case "write" -> n1.store(key, siblingsWithCounter(2));
            case "corruption" -> n1.corrupt(key);
            default -> n1.fixture.setEngineCallFilter(call -> !call.equals("PurgeLookup"));
        }

        assertDeclines(TOMBSTONE);
    }

    @Test
    void dropIsConfirmedOnlyWhenDurableAndAgainWhenRepeated() {
        prove();
        n1.failNextCommit();
        assertThat(consentsTo(Phase.DROP, TOMBSTONE)).isFalse();

        assertThat(consentsTo(Phase.DROP, TOMBSTONE)).isTrue();
        assertThat(isPurged()).isTrue();
        assertThat(consentsTo(Phase.DROP, TOMBSTONE)).isTrue();
    }

    @ParameterizedTest
    @EnumSource
    void rejectedProposalDropsNothingButTheNextOneDoes(PeerReply.Reason reason) {
        prove();
        n1.reject(N2, reason);
        reply(N3, true);
        assertNoDropWasSent();

        reportNoHints(N1, N2, N3);
        allConsent();
        allConsent();
        assertThat(isPurged()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"declines", "disconnects", "is silent"})
    void nothingIsDroppedIfOneReplica(String behaviour) {
        prove();
        switch (behaviour) {
            case "declines" -> reply(N2, false);
            case "disconnects" -> n1.shard.context().onDisconnected(N2);
            default -> {}
        }
        reply(N3, true);
        n1.fixture.advanceMillis(PurgeOperation.TIMEOUT_NANOS / 1_000_000);

        assertNoDropWasSent();
        assertThat(n1.fixture.sentTo(N3, CollectTombstones.class)).as("proposals").hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void proposerRepeatsTheDropAndKeepsWhatAnyReplicaKeeps(boolean hasDropped) {
        prove();
        allConsent();
        reply(N2, hasDropped);
        n1.shard.context().onDisconnected(N3);
        n1.fixture.advanceMillis(PurgeOperation.REPLY_TIMEOUT_NANOS / 1_000_000);
        n1.context.onConnected(N3);
        n1.fixture.advanceMillis(PurgeOperation.REPLY_TIMEOUT_NANOS / 1_000_000);
        assertThat(isPurged()).isFalse();

        reply(N3, true);
        assertThat(isPurged()).isEqualTo(hasDropped);
    }

    @Test
    void contextLosesOnlyTheEntriesThatEveryReplicaCanPrune() {
        n1.store(key, valueWith(entries(0, 20)));
        n1.flush();
        prove();
        reply(N2, true, entries(0, 10));
        reply(N3, true, entries(0, 15));
        allConsent();

        assertThat(n1.read(key).siblings()).isEqualTo(valueWith(entries(10, 20)));
    }

    @ParameterizedTest
    @CsvSource({"true, 0", "false, 20"})
    void pruningNeedsBothConsentAndEntries(boolean consents, int entries) {
        n1.store(key, valueWith(entries(0, 20)));
        n1.flush();
        prove();
        reply(N2, consents, entries(0, entries));
        reply(N3, true, entries(0, 20));

        assertNoDropWasSent();
    }

    @Test
    void replicaPrunesOnlyTheEntriesThatItsProofCovers() {
        n1.store(key, valueWith(entries(0, 20)));
        n1.flush();
        prove();
        n1.store(key, valueWith(entries(0, 25)));
        assertDeclines(valueWith(entries(20, 25)));

        assertThat(consentsTo(Phase.DROP, valueWith(entries(0, 25)))).isTrue();
        assertThat(n1.read(key).siblings()).isEqualTo(valueWith(entries(20, 25)));
        assertThat(consentsTo(Phase.DROP, valueWith(entries(0, 20)))).isTrue();

        n1.corrupt(key);
        assertDeclines(valueWith(entries(0, 20)));
    }

    @Test
    void proofForOneKeyDoesNotPruneAnother() {
        n1.store(otherKey(), valueWith(entries(0, 20)));
        n1.flush();
        prove();
        n1.store(key, valueWith(entries(0, 20)));
        List<Purge> purges =
                Stream.of(key, otherKey())
                        .map(each ->
                                new Purge(
                                        new ExpectedVersion(each, VersionDigest.NONE),
                                        entries(0, 20)))
                        .toList();
        PeerReply reply =
                n1.serve(
                        new CollectTombstones(
                                1, n1.context.epoch(), partition, Phase.AGREE, purges, List.of()));

        assertThat(((RepairReply.Collected) reply).indexes().stream()).containsExactly(1);
    }

    @ParameterizedTest
    @CsvSource({"3, 2", "4, 1"})
    void tombstonesShareAProposalOnlyIfTheyHaveTheSameN(int n, int proposed) {
        n1.update(
                new Slot.LocalReplica(otherKey()),
                new Merge(new ReplicatedRecord(TOMBSTONE, n), false));
        n1.flush();
        prove();

        assertThat(n1.sent(CollectTombstones.class).getFirst().tombstones()).hasSize(proposed);
    }

    @Test
    void tombstoneIsFlushedBeforeItIsProposed() {
        n1.store(key, siblingsWithCounter(2, Tombstone.TOMBSTONE));
        prove();
        assertThat(n1.sent(CollectTombstones.class)).isEmpty();

        reportNoHints(N1, N2, N3);
        assertThat(n1.sent(CollectTombstones.class)).isNotEmpty();
    }

    @ParameterizedTest
    @CsvSource({"100000, 2", "300000, 0"})
    void provenTombstoneStaysForItsMinimumAge(long minAgeMillis, int requests) {
        collector =
                new TombstoneCollector(
                        n1.contextWith(
                                HintSettings.DEFAULT, new RepairSettings(false, 1, minAgeMillis)),
                        n1.shard.antiEntropy(),
                        new PrunedContextEntries(),
                        List.of(partition));
        collector.start();
        PEERS.forEach(this::verifyWith);
        n1.fixture.advanceMillis(80_000);
        reportNoHints(N1, N2, N3);
        n1.fixture.advanceMillis(100_000);

        assertThat(n1.sent(CollectTombstones.class)).hasSize(requests);
    }

    @Test
    void proofDoesNotAdvanceWhileRecordsAreMoving() {
        ClusterMetadata settled = n1.context.rings().metadata();
        n1.beginJoin();
        prove();
        n1.context.rings().adopt(settled);

        assertDeclines(TOMBSTONE);
    }

    @Test
    void tombstoneCanBePurgedOnceTheFeedNoLongerRetainsIt() {
        n1.apply(new Command.SetBucket("b", BucketProperties.DEFAULT.withFeed(60_000, 1)));
        prove();
        assertDeclines(TOMBSTONE);
        n1.fixture.advanceMillis(n1.context.feedRetentionMillis(key));

        assertThat(consentsTo(Phase.AGREE, TOMBSTONE)).isTrue();
    }

    @Test
    void rejectedScanDoesNotStopLaterPurges() {
        n1.fixture.setEngineCallFilter(call -> !call.equals("TombstoneScan"));
        prove();
        assertThat(n1.sent(CollectTombstones.class)).isEmpty();
        n1.fixture.setEngineCallFilter(_ -> true);
        reportNoHints(N1, N2, N3);
        allConsent();
        allConsent();

        assertThat(isPurged()).isTrue();
    }

    @Test
    void hintsAreNewerThanATimeOnlyOnceEveryMemberHasSaidSo() {
        long before = n1.fixture.nowNanos();
        reportNoHints(N1, N2);
        assertThat(collector.areAllHintsNewerThan(before)).isFalse();

        reportNoHints(N3);
        assertThat(collector.areAllHintsNewerThan(before)).isTrue();
        assertThat(collector.areAllHintsNewerThan(n1.fixture.nowNanos())).isFalse();
    }

    @Test
    void delayedReportOfHintsDoesNotReplaceALaterOne() {
        long before = n1.fixture.nowNanos();
        reportNoHints(N1, N2, N3);

        collector.onOldestHintReported(N2, before, 1_000);

        assertThat(collector.areAllHintsNewerThan(before)).isTrue();
    }
}
