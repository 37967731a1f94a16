package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.replication.ShardFixture;
import coterie.replication.repair.RepairSession.Outcome;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.scan.ShardTable;
import coterie.storage.update.ExpectedVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests a repair session's handling of invalid peer replies, and its limits. */
class RepairSessionTest {

    private static final VersionDigest ARBITRARY_DIGEST = new VersionDigest(1, 2);
    private static final int MANY_KEYS = 300;
    private static final long ONE_HOUR_MILLIS = 3_600_000;
    private static final long JUST_BELOW_TIMEOUT_MILLIS = 7_000;

    private final ShardFixture fixture = new ShardFixture(2, 8);
    private final PartitionId partition = fixture.ring().partitioner().of(ShardFixture.key(0));
    private final List<RepairSession.Result> results = new ArrayList<>();

    private List<Key> keys(int count) {
        return fixture.keysOf(partition, count);
    }

    private void startSession() {
        new RepairSession(
                        fixture.n1().newRepairContext(),
                        fixture.commonRecords(partition),
                        RepairSession.Admission.UNLIMITED,
                        results::add)
                .start();
    }

    /**
     * Checks that the mutated replies make n1 abort the session, count the event, and change no
     * records.
     */
    private void assertRejectedAsInvalid(ShardFixture.MessageRewriter mutation) {
        fixture.store(fixture.n1(), keys(1).getFirst(), ShardFixture.siblingsWithCounter(1));
        fixture.storeAll(fixture.n2(), keys(4).subList(1, 4));
        assertChangesNothing(mutation, Outcome.INVALID_REPLY);
        assertThat(fixture.count(Event.REPAIR_REPLY_INVALID)).isEqualTo(1);
    }

    private void assertChangesNothing(ShardFixture.MessageRewriter mutation, Outcome outcome) {
        List<byte[]> before =
                List.copyOf(fixture.diskOfN1().recoverableRows(ShardTable.RECORDS).values());
        fixture.rewriteMessagesFromN2(mutation);

        startSession();
        fixture.advanceMillis(ONE_HOUR_MILLIS);

        assertThat(results).extracting(RepairSession.Result::outcome).containsExactly(outcome);
        assertThat(fixture.diskOfN1().recoverableRows(ShardTable.RECORDS).values())
                .containsExactlyElementsOf(before);
        assertThat(fixture.n1().context().pendingCalls().size()).isZero();
    }

    /**
     * Also makes all of the peer's leaves appear to differ, so that all its keys are in one
     * listing.
     */
    private static ShardFixture.MessageRewriter mutatePages(
            UnaryOperator<RepairReply.Versions> mutation) {
        return message ->
                switch (message) {
                    case RepairReply.Versions page -> mutation.apply(page);
                    case RepairReply.TreeDigests node -> differingEverywhere(node);
                    default -> message;
                };
    }

    private static Message differingEverywhere(RepairReply.TreeDigests node) {
        List<VersionDigest> children = Collections.nCopies(TreeShape.FAN_OUT, ARBITRARY_DIGEST);
        VersionDigest sum = children.stream().reduce(VersionDigest.NONE, VersionDigest::plus);
        return withDigests(node, sum, children);
    }

    private static ShardFixture.MessageRewriter mutateDigests(
            UnaryOperator<RepairReply.TreeDigests> mutation) {
        return message ->
                message instanceof RepairReply.TreeDigests node ? mutation.apply(node) : message;
    }

    private static RepairReply.Versions withVersions(
            RepairReply.Versions page, List<ExpectedVersion> versions) {
        return new RepairReply.Versions(page.id(), page.epoch(), versions, page.resumeAfter());
    }

    private static RepairReply.TreeDigests withDigests(
            RepairReply.TreeDigests node, VersionDigest digest, List<VersionDigest> children) {
        return new RepairReply.TreeDigests(node.id(), node.epoch(), true, digest, children);
    }

    @Test
    void sessionWithACorrectPeerVerifiesThePartition() {
        fixture.storeAll(fixture.n2(), keys(3));

        startSession();
        fixture.advanceMillis(5_000);

        assertThat(results)
                .extracting(RepairSession.Result::outcome)
                .containsExactly(Outcome.VERIFIED);
        assertThat(fixture.diskOfN1().recoverableRows(ShardTable.RECORDS)).hasSize(3);
        assertThat(fixture.count(Event.REPAIR_REPLY_INVALID)).isZero();
    }

    @Test
    void anUntrustedTreeOfThePeerVerifiesNothingEvenIfItIsEqual() {
        assertChangesNothing(
                mutateDigests(node ->
                        new RepairReply.TreeDigests(
                                node.id(), node.epoch(), false, node.digest(), node.children())),
                Outcome.NOT_COMPARABLE);
    }

    @Test
    void wrongReplyTypeForATreeRequestIsInvalid() {
        assertRejectedAsInvalid(message ->
                message instanceof RepairReply.TreeDigests(var id, var epoch, _, _, _)
                        ? new RepairReply.Rehashed(id, epoch)
                        : message);
    }

    @Test
    void wrongReplyTypeForAVersionsRequestIsInvalid() {
        assertRejectedAsInvalid(message ->
                message instanceof RepairReply.Versions(var id, var epoch, _, _)
                        ? new RepairReply.Verified(id, epoch, true)
                        : message);
    }

    @Test
    void innerTreeNodeWithoutChildrenIsInvalid() {
        assertRejectedAsInvalid(
                mutateDigests(node -> withDigests(node, ARBITRARY_DIGEST, List.of())));
    }

    @Test
    void treeNodeThatIsNotTheSumOfItsChildrenIsInvalid() {
        assertRejectedAsInvalid(
                mutateDigests(node ->
                        withDigests(node, node.digest().plus(ARBITRARY_DIGEST), node.children())));
    }

    @Test
    void unorderedVersionsAreInvalid() {
        assertRejectedAsInvalid(
                mutatePages(page -> withVersions(page, page.versions().reversed())));
    }

    @Test
    void duplicateVersionIsInvalid() {
        assertRejectedAsInvalid(
                mutatePages(page ->
                        withVersions(page, Collections.nCopies(2, page.versions().getFirst()))));
    }

    @Test
    void versionOutsideTheRequestedLeavesIsInvalid() {
        assertRejectedAsInvalid(
                mutatePages(page ->
                        withVersions(
                                page,
                                List.of(
                                        new ExpectedVersion(
                                                keyInOtherPartition(), ARBITRARY_DIGEST)))));
    }

    @Test
    void resumeKeyOutsideTheRequestedLeavesIsInvalid() {
        assertRejectedAsInvalid(
                mutatePages(page -> emptyPageResumingAfter(page, keyInOtherPartition())));
    }

    @Test
    void resumeKeyThatDoesNotAdvanceIsInvalid() {
        assertRejectedAsInvalid(
                mutatePages(page -> emptyPageResumingAfter(page, keys(1).getFirst())));
    }

    @Test
    void resumeKeyBeforeThePagesLastVersionIsInvalid() {
        assertRejectedAsInvalid(
                mutatePages(page ->
                        new RepairReply.Versions(
                                page.id(),
                                page.epoch(),
                                page.versions(),
                                page.versions().getFirst().key())));
    }

    @Test
    void endlessEmptyPagesTimeOutTheComparison() {
        List<Key> keys = keys(MANY_KEYS);
        assertChangesNothing(
                mutatePages(page -> {
                    fixture.delayMessagesFromN2(JUST_BELOW_TIMEOUT_MILLIS);
                    Key after = requestFor(page).after();
                    return emptyPageResumingAfter(
                            page, keys.get(after == null ? 0 : keys.indexOf(after) + 1));
                }),
                Outcome.TIMED_OUT);
        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class))
                .hasSizeLessThan(MANY_KEYS)
                .hasSizeGreaterThan(MANY_KEYS / 4);
    }

    @Test
    void tooManyNonexistentKeysAbortTheSession() {
        List<Key> keys = keys(4 * RepairSession.MAX_ABSENT_KEYS);
        assertChangesNothing(
                mutatePages(page -> {
                    Key after = requestFor(page).after();
                    int first = after == null ? 0 : keys.indexOf(after) + 1;
                    int end = Math.min(first + RepairRequest.MAX_VERSIONS, keys.size());
                    List<ExpectedVersion> nonexistent =
                            keys.subList(first, end).stream()
                                    .map(key -> new ExpectedVersion(key, ARBITRARY_DIGEST))
                                    .toList();
                    return new RepairReply.Versions(
                            page.id(), page.epoch(), nonexistent, keys.get(end - 1));
                }),
                Outcome.INVALID_REPLY);
        assertThat(fixture.count(Event.UNNECESSARY_KEY_REPAIR))
                .isBetween(
                        (long) RepairSession.MAX_ABSENT_KEYS,
                        (long) RepairSession.MAX_ABSENT_KEYS + LeafComparison.MAX_DIFFERING_KEYS);
        assertThat(fixture.count(Event.REPAIR_REPLY_INVALID)).isEqualTo(1);
    }

    @Test
    void wrongReplyTypeForAReadLeavesTheReplicasDifferent() {
        fixture.storeAll(fixture.n2(), keys(3));
        assertChangesNothing(
                message ->
                        message instanceof ReadReply reply
                                ? new RepairReply.Rehashed(reply.id(), reply.epoch())
                                : message,
                Outcome.DIFFERENT);
    }

    @Test
    void sessionTimesOutWithoutAMatchingReply() {
        assertChangesNothing(
                message ->
                        message instanceof RepairReply.TreeDigests node
                                ? new RepairReply.TreeDigests(
                                        -1, node.epoch(), true, node.digest(), node.children())
                                : message,
                Outcome.TIMED_OUT);
    }

    @Test
    void concurrentLeafListingsAreLimited() {
        List<Key> keys = keys(MANY_KEYS);
        fixture.storeAll(fixture.n1(), keys);
        fixture.storeAll(fixture.n2(), keys);
        for (int index = 0; index < MANY_KEYS; index += 6) {
            fixture.store(
                    fixture.n2(), keys.get(index), ShardFixture.siblingsWithCounter(MANY_KEYS + 1));
        }
        fixture.rewriteMessagesFromN2(
                message -> message instanceof RepairReply.Versions ? null : message);

        startSession();
        fixture.advanceMillis(1_000);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class))
                .hasSize(RepairSession.MAX_CONCURRENT_SEARCHES);
    }

    @Test
    void concurrentTreeRequestsAreLimited() {
        fixture.storeAll(fixture.n2(), keys(MANY_KEYS));
        long[] replyCount = new long[1];
        fixture.rewriteMessagesFromN2(message -> {
            boolean isDelivered =
                    message instanceof RepairReply.TreeDigests && replyCount[0]++ < 17;
            return isDelivered ? message : null;
        });

        startSession();
        fixture.advanceMillis(1_000);

        // The root and its 16 children got replies. Further requests stop at the in-flight limit.
        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.TreeNode.class))
                .hasSize(17 + TreeComparison.MAX_IN_FLIGHT);
    }

    @Test
    void leafComparisonStopsAtTheDifferingKeyLimitAndCanResume() {
        List<Key> keys = keys(MANY_KEYS);
        fixture.storeAll(fixture.n2(), keys);
        List<LeafComparison.Result> batches = new ArrayList<>();

        compare(null, batches);
        Key last = keys.get(LeafComparison.MAX_DIFFERING_KEYS - 1);
        compare(last, batches);

        assertThat(batches)
                .containsExactly(
                        new LeafComparison.Compared(
                                keys.subList(0, LeafComparison.MAX_DIFFERING_KEYS), last),
                        new LeafComparison.Compared(
                                keys.subList(LeafComparison.MAX_DIFFERING_KEYS, MANY_KEYS), null));
    }

    private void compare(@Nullable Key after, List<LeafComparison.Result> batches) {
        int lastLeaf = fixture.n1().newRepairContext().treeShape().leafCount() - 1;
        new LeafComparison(
                        fixture.n1().newRepairContext(),
                        fixture.commonRecords(partition),
                        new LeafComparison.ComparisonScope(
                                new LeafSpan(0, 0, lastLeaf), after, null),
                        batches::add)
                .start();
        fixture.advanceMillis(1_000);
    }

    /** Simulates a write in flight, which has reached only one replica at first. */
    @Test
    void keyThatIsEqualOnRecheckIsNotRepaired() {
        fixture.store(fixture.n2(), ShardFixture.key(0), ShardFixture.siblingsWithCounter(1));

        startSession();
        fixture.advanceMillis(100);
        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class)).hasSize(1);
        fixture.store(fixture.n1(), ShardFixture.key(0), ShardFixture.siblingsWithCounter(1));
        fixture.advanceMillis(5_000);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class)).hasSize(2);
        assertThat(fixture.sentBy(ShardFixture.N1, ReplicaRead.class)).isEmpty();
        assertThat(fixture.count(Event.UNNECESSARY_KEY_REPAIR)).isZero();
        assertThat(results)
                .singleElement()
                .satisfies(result -> {
                    assertThat(result.outcome()).isEqualTo(Outcome.VERIFIED);
                    assertThat(result.repairedCount()).isZero();
                });
    }

    @Test
    void keyThatStillDiffersOnRecheckIsRepaired() {
        fixture.store(fixture.n2(), ShardFixture.key(0), ShardFixture.siblingsWithCounter(1));

        startSession();
        fixture.advanceMillis(5_000);

        assertThat(fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class)).hasSize(2);
        assertThat(results).extracting(RepairSession.Result::repairedCount).containsExactly(1);
    }

    private Key keyInOtherPartition() {
        return IntStream.iterate(0, number -> number + 1)
                .mapToObj(ShardFixture::key)
                .filter(key -> !fixture.ring().partitioner().of(key).equals(partition))
                .findFirst()
                .orElseThrow();
    }

    private RepairRequest.LeafVersions requestFor(RepairReply.Versions page) {
        return fixture.sentBy(ShardFixture.N1, RepairRequest.LeafVersions.class).stream()
                .filter(request -> request.id() == page.id())
                .findFirst()
                .orElseThrow();
    }

    private static RepairReply.Versions emptyPageResumingAfter(RepairReply.Versions page, Key key) {
        return new RepairReply.Versions(page.id(), page.epoch(), List.of(), key);
    }
}
