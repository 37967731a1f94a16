package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairSession.Ending;
import coterie.replication.shard.Event;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.ExpectedVersion;
import coterie.storage.merkle.LeafRun;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.table.ShardTable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What comes of an exchange with a peer that answers garbage, and at the bounds of one. */
class RepairSessionTest {

    private static final VersionDigest ANY = new VersionDigest(1, 2);
    private static final int MANY = 300;
    private static final long AGES_MILLIS = 3_600_000;
    private static final long ALMOST_OUT_OF_TIMEOUT_MILLIS = 7_000;

    private final ShardFixture stage = new ShardFixture(2, 8);
    private final PartitionId partition = stage.ring().partitioner().of(ShardFixture.key(0));
    private final List<RepairSession.Result> results = new ArrayList<>();

    private List<Key> keys(int count) {
        return stage.keysOf(partition, count);
    }

    private void exchange() {
        new RepairSession(
                        stage.one().repair(),
                        stage.common(partition),
                        RepairSession.Admission.AT_ONCE,
                        results::add)
                .start();
    }

    /** The peer says this, and n1 ends the exchange, counts it and changes nothing. */
    private void assertGarbage(ShardFixture.Distortion lie) {
        stage.store(stage.one(), keys(1).getFirst(), ShardFixture.written(1));
        stage.storeAll(stage.two(), keys(4).subList(1, 4));
        assertChangesNothing(lie, Ending.GARBAGE);
        assertThat(stage.count(Event.EXCHANGE_MET_GARBAGE)).isEqualTo(1);
    }

    private void assertChangesNothing(ShardFixture.Distortion lie, Ending ending) {
        List<byte[]> before = List.copyOf(stage.diskOfOne().found(ShardTable.RECORDS).values());
        stage.distort(lie);

        exchange();
        stage.pass(AGES_MILLIS);

        assertThat(results).extracting(RepairSession.Result::ending).containsExactly(ending);
        assertThat(stage.diskOfOne().found(ShardTable.RECORDS).values())
                .containsExactlyElementsOf(before);
        assertThat(stage.one().context().calls().size()).isZero();
    }

    /** A peer all of whose leaves seem to differ, so that all of its keys come in one run. */
    private static ShardFixture.Distortion pages(UnaryOperator<RepairReply.Versions> lie) {
        return message ->
                switch (message) {
                    case RepairReply.Versions page -> lie.apply(page);
                    case RepairReply.TreeDigests node -> differingEverywhere(node);
                    default -> message;
                };
    }

    private static Message differingEverywhere(RepairReply.TreeDigests node) {
        List<VersionDigest> children = Collections.nCopies(TreeShape.FAN_OUT, ANY);
        VersionDigest sum = children.stream().reduce(VersionDigest.NONE, VersionDigest::plus);
        return with(node, sum, children);
    }

    private static ShardFixture.Distortion digests(UnaryOperator<RepairReply.TreeDigests> lie) {
        return message ->
                message instanceof RepairReply.TreeDigests node ? lie.apply(node) : message;
    }

    private static RepairReply.Versions with(
            RepairReply.Versions page, List<ExpectedVersion> versions) {
        return new RepairReply.Versions(page.id(), page.epoch(), versions, page.resumeAfter());
    }

    private static RepairReply.TreeDigests with(
            RepairReply.TreeDigests node, VersionDigest own, List<VersionDigest> children) {
        return new RepairReply.TreeDigests(node.id(), node.epoch(), true, own, children);
    }

    @Test
    void aPeerThatTellsTheTruthIsVerified() {
        stage.storeAll(stage.two(), keys(3));

        exchange();
        stage.pass(5_000);

        assertThat(results)
                .extracting(RepairSession.Result::ending)
                .containsExactly(Ending.VERIFIED);
        assertThat(stage.diskOfOne().found(ShardTable.RECORDS)).hasSize(3);
        assertThat(stage.count(Event.EXCHANGE_MET_GARBAGE)).isZero();
    }

    @Test
    void anAnswerOfAnotherKindToARequestForTreesIsGarbage() {
        assertGarbage(message ->
                message instanceof RepairReply.TreeDigests(var id, var epoch, _, _, _)
                        ? new RepairReply.Rehashed(id, epoch)
                        : message);
    }

    @Test
    void anAnswerOfAnotherKindToARequestForVersionsIsGarbage() {
        assertGarbage(message ->
                message instanceof RepairReply.Versions(var id, var epoch, _, _)
                        ? new RepairReply.Verified(id, epoch, true)
                        : message);
    }

    @Test
    void aNodeWithoutChildrenWhereThereAreSomeIsGarbage() {
        assertGarbage(digests(node -> with(node, ANY, List.of())));
    }

    @Test
    void aNodeThatIsNotTheSumOfItsChildrenIsGarbage() {
        assertGarbage(digests(node -> with(node, node.own().plus(ANY), node.children())));
    }

    @Test
    void versionsOutOfOrderAreGarbage() {
        assertGarbage(pages(page -> with(page, page.versions().reversed())));
    }

    @Test
    void aVersionThatComesTwiceIsGarbage() {
        assertGarbage(
                pages(page -> with(page, Collections.nCopies(2, page.versions().getFirst()))));
    }

    @Test
    void aVersionFromOutsideOfTheLeavesIsGarbage() {
        assertGarbage(pages(page -> with(page, List.of(new ExpectedVersion(elsewhere(), ANY)))));
    }

    @Test
    void aPageThatLeadsOutOfTheLeavesIsGarbage() {
        assertGarbage(pages(page -> leadingTo(page, elsewhere())));
    }

    @Test
    void aPageThatLeadsNowhereIsGarbage() {
        assertGarbage(pages(page -> leadingTo(page, keys(1).getFirst())));
    }

    @Test
    void aPageThatLeadsBehindItsOwnVersionsIsGarbage() {
        assertGarbage(
                pages(page ->
                        new RepairReply.Versions(
                                page.id(),
                                page.epoch(),
                                page.versions(),
                                page.versions().getFirst().key())));
    }

    @Test
    void pagesWithoutEndEndWithTheTimeOfAComparison() {
        List<Key> keys = keys(MANY);
        assertChangesNothing(
                pages(page -> {
                    stage.delayTwo(ALMOST_OUT_OF_TIMEOUT_MILLIS);
                    Key after = request(page).after();
                    return leadingTo(page, keys.get(after == null ? 0 : keys.indexOf(after) + 1));
                }),
                Ending.TIMED_OUT);
        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(MANY)
                .hasSizeGreaterThan(MANY / 4);
    }

    @Test
    void keysWithoutEndThatNobodyHoldsAreGarbageBeyondABound() {
        List<Key> keys = keys(4 * RepairSession.MAX_ABSENT);
        assertChangesNothing(
                pages(page -> {
                    Key after = request(page).after();
                    int first = after == null ? 0 : keys.indexOf(after) + 1;
                    int end = Math.min(first + RepairRequest.MAX_VERSIONS, keys.size());
                    List<ExpectedVersion> invented =
                            keys.subList(first, end).stream()
                                    .map(key -> new ExpectedVersion(key, ANY))
                                    .toList();
                    return new RepairReply.Versions(
                            page.id(), page.epoch(), invented, keys.get(end - 1));
                }),
                Ending.GARBAGE);
        assertThat(stage.count(Event.FALSE_REPAIR))
                .isBetween(
                        (long) RepairSession.MAX_ABSENT,
                        (long) RepairSession.MAX_ABSENT + LeafComparison.MAX_DIFFERING);
        assertThat(stage.count(Event.EXCHANGE_MET_GARBAGE)).isEqualTo(1);
    }

    @Test
    void anAnswerOfAnotherKindToAReadLeavesTheTwoDifferent() {
        stage.storeAll(stage.two(), keys(3));
        assertChangesNothing(
                message ->
                        message instanceof PeerReply.ReadReply held
                                ? new RepairReply.Rehashed(held.id(), held.epoch())
                                : message,
                Ending.DIFFERENT);
    }

    @Test
    void aPeerThatSaysNothingEndsTheExchange() {
        assertChangesNothing(
                message ->
                        message instanceof RepairReply.TreeDigests node
                                ? new RepairReply.TreeDigests(
                                        -1, node.epoch(), true, node.own(), node.children())
                                : message,
                Ending.TIMED_OUT);
    }

    @Test
    void noMoreRunsOfLeavesAreLookedAtThanTheirBound() {
        List<Key> keys = keys(MANY);
        stage.storeAll(stage.one(), keys);
        stage.storeAll(stage.two(), keys);
        for (int apart = 0; apart < MANY; apart += 6) {
            stage.store(stage.two(), keys.get(apart), ShardFixture.written(MANY + 1));
        }
        stage.distort(message -> message instanceof RepairReply.Versions ? null : message);

        exchange();
        stage.pass(1_000);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class))
                .hasSize(RepairSession.MAX_RUNS);
    }

    @Test
    void noMoreRequestsForTreesAreInProgressThanTheirBound() {
        stage.storeAll(stage.two(), keys(MANY));
        long[] answered = new long[1];
        stage.distort(message -> {
            boolean goesOn = message instanceof RepairReply.TreeDigests && answered[0]++ < 17;
            return goesOn ? message : null;
        });

        exchange();
        stage.pass(1_000);

        // The root and its children were answered, and then as many wait as may.
        assertThat(stage.said(ShardFixture.ONE, RepairRequest.TreeNode.class))
                .hasSize(17 + TreeComparison.MAX_IN_FLIGHT);
    }

    @Test
    void aComparisonStopsAtItsMostDifferingKeysAndGoesOnBehindThem() {
        List<Key> keys = keys(MANY);
        stage.storeAll(stage.two(), keys);
        List<LeafComparison.Result> lots = new ArrayList<>();

        compare(null, lots);
        Key last = keys.get(LeafComparison.MAX_DIFFERING - 1);
        compare(last, lots);

        assertThat(lots)
                .containsExactly(
                        new LeafComparison.Compared(
                                keys.subList(0, LeafComparison.MAX_DIFFERING), last),
                        new LeafComparison.Compared(
                                keys.subList(LeafComparison.MAX_DIFFERING, MANY), null));
    }

    private void compare(@Nullable Key after, List<LeafComparison.Result> lots) {
        int lastLeaf = stage.one().repair().treeShape().leaves() - 1;
        new LeafComparison(
                        stage.one().repair(),
                        stage.common(partition),
                        new LeafComparison.Stretch(new LeafRun(0, 0, lastLeaf), after, null),
                        lots::add)
                .start();
        stage.pass(1_000);
    }

    /** As a write in progress, which has reached one of the two. */
    @Test
    void whatDiffersOnceIsNotRepaired() {
        stage.store(stage.two(), ShardFixture.key(0), ShardFixture.written(1));

        exchange();
        stage.pass(100);
        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class)).hasSize(1);
        stage.store(stage.one(), ShardFixture.key(0), ShardFixture.written(1));
        stage.pass(5_000);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class)).hasSize(2);
        assertThat(stage.said(ShardFixture.ONE, PeerRequest.Read.class)).isEmpty();
        assertThat(stage.count(Event.FALSE_REPAIR)).isZero();
        assertThat(results)
                .singleElement()
                .satisfies(result -> {
                    assertThat(result.ending()).isEqualTo(Ending.VERIFIED);
                    assertThat(result.repaired()).isZero();
                });
    }

    @Test
    void whatDiffersTwiceIsRepaired() {
        stage.store(stage.two(), ShardFixture.key(0), ShardFixture.written(1));

        exchange();
        stage.pass(5_000);

        assertThat(stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class)).hasSize(2);
        assertThat(results).extracting(RepairSession.Result::repaired).containsExactly(1);
    }

    private Key elsewhere() {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(ShardFixture::key)
                .filter(key -> !stage.ring().partitioner().of(key).equals(partition))
                .findFirst()
                .orElseThrow();
    }

    private RepairRequest.LeafVersions request(RepairReply.Versions page) {
        return stage.said(ShardFixture.ONE, RepairRequest.LeafVersions.class).stream()
                .filter(request -> request.id() == page.id())
                .findFirst()
                .orElseThrow();
    }

    private static RepairReply.Versions leadingTo(RepairReply.Versions page, Key key) {
        return new RepairReply.Versions(page.id(), page.epoch(), List.of(), key);
    }
}
