package coterie.replication.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.ListRequest;
import coterie.replication.api.RangeOutcome;
import coterie.replication.api.RangeRequest;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.strong.register.AcceptorRequest;
import coterie.replication.strong.register.Condition;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.PeerRequest.ReadRange;
import coterie.replication.transport.message.RegisterRequest;
import coterie.storage.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules and limits of range reads, on replicas whose differences are staged. */
class RangeReadTest {

    /** The situation ends as expected, unless the fault is planted. */
    private static void check(
            boolean isStrong,
            RangeFault fault,
            Function<RangeCluster, List<String>> situation,
            String... expected) {
        assertThat(situation.apply(new RangeCluster(isStrong, RangeFault.NONE)))
                .containsExactly(expected);
        assertThat(situation.apply(new RangeCluster(isStrong, fault)))
                .as("with %s", fault)
                .isNotEqualTo(List.of(expected));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKeyThatWasShownAsDeletedStaysDeleted(boolean isStrong) {
        check(
                isStrong,
                RangeFault.HIDES_TOMBSTONES,
                at -> {
                    at.store("k", 1, "old", at.a, at.c);
                    at.store("k", 2, null, at.a);
                    assertThat(at.valuesWithout(at.c, at.a)).isEmpty();
                    return at.valuesWithout(at.a, at.c);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keysBeyondTheShortestPageAreFetchedAgain(boolean isStrong) {
        check(
                isStrong,
                RangeFault.PAST_SHORT_PAGE,
                at -> {
                    at.store("1", 1, null, at.a, at.c);
                    at.store("2", 1, "two", at.a, at.c);
                    at.store("3", 1, "three", at.a, at.c);
                    at.store("4", 1, "four", at.b, at.c);
                    at.loses = (to, message) -> to.equals(at.c) && message instanceof ReadRange;
                    return at.values(at.a, 2);
                },
                "two",
                "three",
                "four");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKeyThatTheNearestReplicaLacksIsFound(boolean isStrong) {
        check(
                isStrong,
                RangeFault.NEAREST_DECIDES,
                at -> {
                    at.store("k", 1, "v", at.b, at.c);
                    return at.values(at.a, 2);
                },
                "v");
    }

    @Test
    void aMinorityVoteIsChosenBeforeItIsShown() {
        check(
                true,
                RangeFault.HIGHEST_BALLOT,
                at -> {
                    at.store("k", 1, "old", at.a, at.b, at.c);
                    at.store("k", 2, "new", at.a);
                    assertThat(at.valuesWithout(at.c, at.a)).containsExactly("new");
                    return at.valuesWithout(at.a, at.c);
                },
                "new");
    }

    @Test
    void aCopyIsNoVote() {
        check(
                true,
                RangeFault.COUNTS_COPIES,
                at -> {
                    at.store("k", 1, "old", at.a, at.b, at.c);
                    at.store("k", 2, "never chosen", at.a);
                    at.tell(at.b, "k", new AcceptorRequest.Prepare(at.ballot(3)));
                    at.tell(
                            at.b,
                            "k",
                            new AcceptorRequest.Copy(
                                    at.ballot(2), RangeCluster.state(2, "never chosen")));
                    at.store("k", 3, "new", at.c);
                    // The pages come from a and b, and every round has to hear c.
                    at.loses =
                            (to, message) ->
                                    message instanceof ReadRange
                                            ? to.equals(at.c)
                                            : message instanceof RegisterRequest.Ask
                                                    && !to.equals(at.c);
                    return at.values(at.a, 2);
                },
                "new");
    }

    @Test
    void aCommittedIntentIsShown() {
        check(
                true,
                RangeFault.IGNORES_INTENT,
                at -> {
                    at.loses =
                            (_, message) ->
                                    message instanceof RegisterRequest.Propose propose
                                            && propose.action() instanceof StrongRequest.Resolve;
                    var part =
                            new TransactionRequest.Part(
                                    RangeCluster.key("k"),
                                    Condition.Always.ALWAYS,
                                    RangeCluster.content("v"));
                    List<TransactionOutcome> outcomes = new ArrayList<>();
                    at.nodes
                            .node(at.d)
                            .strongKeys()
                            .transact(
                                    new TransactionRequest(
                                            "t",
                                            List.of(part),
                                            null,
                                            StrongScriptedCluster.TIMEOUT_NANOS),
                                    outcomes::add);
                    assertThat(StrongScriptedCluster.first(at.nodes, outcomes))
                            .isInstanceOf(TransactionOutcome.Committed.class);
                    return at.values(at.a, 2);
                },
                "v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anEmptyDiskDoesNotCount(boolean isStrong) {
        check(
                isStrong,
                RangeFault.EMPTY_COUNTS,
                at -> {
                    at.store("k", 1, "v", at.a, at.b);
                    at.nodes.crash(at.a);
                    at.nodes.crash(at.b);
                    at.nodes.wipe(at.b);
                    StrongScriptedCluster.start(at.nodes, at.b);
                    at.nodes.pass(5_000);
                    return at.values(at.c, 2);
                },
                "QuorumNotMet");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCorruptEntryIsADifference(boolean isStrong) {
        check(
                isStrong,
                RangeFault.SKIPS_DAMAGED,
                at -> {
                    at.store("k", 1, "v", at.a, at.b);
                    at.nodes.damage(at.b, RangeCluster.key("k"));
                    at.loses = (to, message) -> to.equals(at.a) && message instanceof ReadRange;
                    return at.values(at.c, 2);
                },
                "v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aFormerReplicaIsNotAsked(boolean isStrong) {
        check(
                isStrong,
                RangeFault.OLD_LIST,
                at -> {
                    at.store("k", 1, "v", at.a, at.b, at.c);
                    at.join();
                    at.finishChange();
                    at.store("k", 1_000, "new", at.a, at.b);
                    return at.values(at.a, 2);
                },
                "new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReadContinuesAfterItsLastKeyInANewEpoch(boolean isStrong) {
        RangeCluster at = new RangeCluster(isStrong, RangeFault.NONE);
        at.store("1", 1, "v", at.a, at.b, at.c);
        at.store("2", 1, null, at.a, at.b, at.c);
        at.store("3", 1, "v", at.a, at.b, at.c);
        at.loses =
                (_, message) ->
                        message instanceof ReadRange read && read.fetch().keys().from() != null;
        List<RangeOutcome> outcomes = at.start(at.a, at.request(2, 100));
        at.nodes.pass(500);
        assertThat(outcomes).isEmpty();

        at.loses = (_, _) -> false;
        at.join();

        assertThat(((RangeOutcome.Page) StrongScriptedCluster.first(at.nodes, outcomes)).entries())
                .map(RangeOutcome.Entry::key)
                .containsExactly(RangeCluster.key("1"), RangeCluster.key("3"));
    }

    @Test
    void aLongRunOfTombstonesIsPassed() {
        check(
                false,
                RangeFault.NEXT_IS_LIVE,
                at -> {
                    at.storeAll(0, RangeRequest.MAX_DELETED, 1, null, at.a, at.b);
                    at.store("last", 1, "v", at.a, at.b);
                    return at.valuesWithout(at.c, at.a);
                },
                "v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replicasThatAgreeAreAskedOnceAndOneSendsValues(boolean isStrong) {
        RangeCluster at = new RangeCluster(isStrong, RangeFault.NONE);
        at.storeAll(0, 100, 1, "v".repeat(1_024), at.a, at.b, at.c);

        assertThat(at.values(at.d, 100)).hasSize(100);

        assertThat(at.nodes.said(at.d, ReadRange.class))
                .map(read -> read.fetch().withValues())
                .containsExactly(true, false);
        assertThat(at.nodes.said(at.d, PeerRequest.class)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aPageEndsAtItsSizeButHasOneKey(boolean isStrong) {
        RangeCluster at = new RangeCluster(isStrong, RangeFault.NONE);
        at.storeAll(0, 17, 1, "v".repeat(RangeRequest.MAX_BYTES / 16), at.a, at.b, at.c);

        assertThat(at.page(at.a, at.request(100, 1)).entries()).hasSize(1);
        assertThat(at.page(at.a, at.request(100, RangeRequest.MAX_BYTES)).entries()).hasSize(16);
        assertThat(at.values(at.a, 100)).hasSize(17);
    }

    @Test
    void aSlowPageEndsAfterABatchOfSingleReads() {
        RangeCluster at = new RangeCluster(false, RangeFault.NONE);
        at.storeAll(0, 400, 1, "v", at.b, at.c);

        RangeOutcome.Page page = at.page(at.a, at.request(400, 1_000).within(50_000_000));

        assertThat(page.next()).isNotNull();
        assertThat(page.entries().size() % 16).isZero();
    }

    @Test
    void aPartitionOfAnInternalBucketIsReadAndACollectionIsListedFromOnePartition() {
        RangeCluster at = new RangeCluster(true, RangeFault.NONE);
        at.store("k", 1, "v", at.a, at.b, at.c);
        long timeout = StrongScriptedCluster.TIMEOUT_NANOS;
        KeyRange all =
                new KeyRange(RangeCluster.BUCKET, at.partition, new byte[0], null, null, true);
        at.nodes
                .node(at.d)
                .strongKeys()
                .listStrong(
                        new ListRequest(
                                RangeCluster.BUCKET,
                                RangeCluster.key("").bytes(),
                                null,
                                9,
                                timeout),
                        _ -> {});

        assertThat(at.page(at.a, new RangeRequest(all, 9, 9, null, timeout)).entries()).hasSize(1);
        assertThat(at.nodes.said(at.d, RegisterRequest.ListRegisters.class)).hasSize(2);
    }
}
