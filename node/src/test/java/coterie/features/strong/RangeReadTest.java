package coterie.features.strong;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.register.Condition;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.RangePage;
import coterie.features.scan.ReadRange;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.register.RegisterRequest;
import coterie.storage.scan.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the rules and limits of range reads, on replicas with deliberately different contents. */
class RangeReadTest {

    /**
     * Asserts that the scenario returns the expected values, and that it does not once the fault is
     * injected.
     */
    private static void assertCorrectOnlyWithoutFault(
            boolean isStrong,
            RangeFault fault,
            Function<RangeCluster, List<String>> scenario,
            String... expected) {
        assertThat(scenario.apply(new RangeCluster(isStrong, RangeFault.NONE)))
                .containsExactly(expected);
        assertThat(scenario.apply(new RangeCluster(isStrong, fault)))
                .as("with %s", fault)
                .isNotEqualTo(List.of(expected));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keyThatWasReadAsDeletedStaysDeleted(boolean isStrong) {
        assertCorrectOnlyWithoutFault(
                isStrong,
                RangeFault.HIDES_TOMBSTONES,
                cluster -> {
                    cluster.store("k", 1, "old", cluster.primaryA, cluster.primaryC);
                    cluster.store("k", 2, null, cluster.primaryA);
                    assertThat(cluster.readValuesWithout(cluster.primaryC, cluster.primaryA))
                            .isEmpty();
                    return cluster.readValuesWithout(cluster.primaryA, cluster.primaryC);
                });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keysBeyondTheShortestPageAreFetchedAgain(boolean isStrong) {
        assertCorrectOnlyWithoutFault(
                isStrong,
                RangeFault.READS_PAST_SHORTEST_PAGE,
                cluster -> {
                    cluster.hasRuns = false;
                    cluster.store("1", 1, null, cluster.primaryA, cluster.primaryC);
                    cluster.store("2", 1, "two", cluster.primaryA, cluster.primaryC);
                    cluster.store("3", 1, "three", cluster.primaryA, cluster.primaryC);
                    cluster.store("4", 1, "four", cluster.primaryB, cluster.primaryC);
                    cluster.shouldDrop =
                            (to, message) ->
                                    to.equals(cluster.primaryC) && message instanceof ReadRange;
                    return cluster.readValues(cluster.primaryA, 2);
                },
                "two",
                "three",
                "four");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aKeyThatTheNearestReplicaLacksIsFound(boolean isStrong) {
        assertCorrectOnlyWithoutFault(
                isStrong,
                RangeFault.TRUSTS_NEAREST_REPLICA,
                cluster -> {
                    cluster.store("k", 1, "v", cluster.primaryB, cluster.primaryC);
                    return cluster.readValues(cluster.primaryA, 2);
                },
                "v");
    }

    @Test
    void valueWithMinorityVoteIsChosenBeforeItIsReturned() {
        assertCorrectOnlyWithoutFault(
                true,
                RangeFault.TRUSTS_HIGHEST_BALLOT,
                cluster -> {
                    cluster.store(
                            "k", 1, "old", cluster.primaryA, cluster.primaryB, cluster.primaryC);
                    cluster.store("k", 2, "new", cluster.primaryA);
                    assertThat(cluster.readValuesWithout(cluster.primaryC, cluster.primaryA))
                            .containsExactly("new");
                    return cluster.readValuesWithout(cluster.primaryA, cluster.primaryC);
                },
                "new");
    }

    @Test
    void copiedStateDoesNotCountAsVote() {
        assertCorrectOnlyWithoutFault(
                true,
                RangeFault.COUNTS_COPIES_AS_VOTES,
                cluster -> {
                    cluster.store(
                            "k", 1, "old", cluster.primaryA, cluster.primaryB, cluster.primaryC);
                    cluster.store("k", 2, "never chosen", cluster.primaryA);
                    cluster.sendToAcceptor(
                            cluster.primaryB, "k", new AcceptorRequest.Prepare(cluster.ballot(3)));
                    cluster.sendToAcceptor(
                            cluster.primaryB,
                            "k",
                            new AcceptorRequest.Copy(
                                    cluster.ballot(2), RangeCluster.state(2, "never chosen")));
                    cluster.store("k", 3, "new", cluster.primaryC);
                    // The pages come from primaries A and B, and every Paxos round needs a reply
                    // from primary C.
                    cluster.shouldDrop =
                            (to, message) ->
                                    message instanceof ReadRange
                                            ? to.equals(cluster.primaryC)
                                            : message instanceof RegisterRequest.AcceptorCall
                                                    && !to.equals(cluster.primaryC);
                    return cluster.readValues(cluster.primaryA, 2);
                },
                "new");
    }

    @Test
    void committedIntentIsReturned() {
        assertCorrectOnlyWithoutFault(
                true,
                RangeFault.IGNORES_INTENT,
                cluster -> {
                    cluster.shouldDrop =
                            (_, message) ->
                                    message instanceof RegisterRequest.Propose propose
                                            && propose.action()
                                                    instanceof StrongRequest.ResolveIntent;
                    var part =
                            new TransactionRequest.Part(
                                    RangeCluster.key("k"),
                                    Condition.Always.ALWAYS,
                                    RangeCluster.content("v"));
                    List<TransactionOutcome> outcomes = new ArrayList<>();
                    cluster.nodes
                            .node(cluster.nonPrimary)
                            .strongKeys()
                            .transact(
                                    new TransactionRequest(
                                            "t",
                                            List.of(part),
                                            null,
                                            StrongScriptedCluster.TIMEOUT_NANOS),
                                    outcomes::add);
                    assertThat(StrongScriptedCluster.awaitOutcome(cluster.nodes, outcomes))
                            .isInstanceOf(TransactionOutcome.Committed.class);
                    return cluster.readValues(cluster.primaryA, 2);
                },
                "v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void wipedReplicaDoesNotCountTowardsQuorum(boolean isStrong) {
        assertCorrectOnlyWithoutFault(
                isStrong,
                RangeFault.COUNTS_WIPED_REPLICA,
                cluster -> {
                    cluster.store("k", 1, "v", cluster.primaryA, cluster.primaryB);
                    cluster.nodes.crash(cluster.primaryA);
                    cluster.nodes.crash(cluster.primaryB);
                    cluster.nodes.wipe(cluster.primaryB);
                    StrongScriptedCluster.start(cluster.nodes, cluster.primaryB);
                    cluster.nodes.advanceMillis(5_000);
                    return cluster.readValues(cluster.primaryC, 2);
                },
                "QuorumNotMet");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void keyWithCorruptRowIsStillReturned(boolean isStrong) {
        assertCorrectOnlyWithoutFault(
                isStrong,
                RangeFault.SKIPS_CORRUPT_ROWS,
                cluster -> {
                    cluster.store("k", 1, "v", cluster.primaryA, cluster.primaryB);
                    cluster.nodes.corrupt(cluster.primaryB, RangeCluster.key("k"));
                    cluster.shouldDrop =
                            (to, message) ->
                                    to.equals(cluster.primaryA) && message instanceof ReadRange;
                    return cluster.readValues(cluster.primaryC, 2);
                },
                "v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void formerReplicaIsNotQueried(boolean isStrong) {
        assertCorrectOnlyWithoutFault(
                isStrong,
                RangeFault.QUERIES_FORMER_REPLICA,
                cluster -> {
                    cluster.store(
                            "k", 1, "v", cluster.primaryA, cluster.primaryB, cluster.primaryC);
                    cluster.beginReplacingReplicaC();
                    cluster.finishRingChange();
                    cluster.store("k", 1_000, "new", cluster.primaryA, cluster.primaryB);
                    return cluster.readValues(cluster.primaryA, 2);
                },
                "new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aReadContinuesAfterItsLastKeyInANewEpoch(boolean isStrong) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        cluster.hasRuns = false;
        cluster.store("1", 1, "v", cluster.primaryA, cluster.primaryB, cluster.primaryC);
        cluster.store("2", 1, null, cluster.primaryA, cluster.primaryB, cluster.primaryC);
        cluster.store("3", 1, "v", cluster.primaryA, cluster.primaryB, cluster.primaryC);
        cluster.shouldDrop =
                (_, message) ->
                        message instanceof ReadRange read && read.fetch().keys().from() != null;
        List<RangeOutcome> outcomes = cluster.startRead(cluster.primaryA, cluster.request(2, 100));
        cluster.nodes.advanceMillis(500);
        assertThat(outcomes).isEmpty();

        cluster.shouldDrop = (_, _) -> false;
        cluster.beginReplacingReplicaC();

        assertThat(
                        ((RangeOutcome.Page)
                                        StrongScriptedCluster.awaitOutcome(cluster.nodes, outcomes))
                                .entries())
                .map(RangeOutcome.Entry::key)
                .containsExactly(RangeCluster.key("1"), RangeCluster.key("3"));
    }

    @Test
    @Tag("ci")
    void readContinuesPastManyConsecutiveTombstones() {
        assertCorrectOnlyWithoutFault(
                false,
                RangeFault.STOPS_AT_EMPTY_PAGE,
                cluster -> {
                    cluster.hasRuns = false;
                    cluster.storeAll(
                            0,
                            RangeRequest.MAX_DELETED_KEYS_PER_PAGE,
                            1,
                            null,
                            cluster.primaryA,
                            cluster.primaryB);
                    cluster.store("last", 1, "v", cluster.primaryA, cluster.primaryB);
                    return cluster.readValuesWithout(cluster.primaryC, cluster.primaryA);
                },
                "v");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void consistentReplicasAreQueriedOnceAndOnlyOneSendsValues(boolean isStrong) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        cluster.storeAll(
                0, 100, 1, "v".repeat(1_024), cluster.primaryA, cluster.primaryB, cluster.primaryC);

        assertThat(cluster.readValues(cluster.nonPrimary, 100)).hasSize(100);

        assertThat(cluster.nodes.sentBy(cluster.nonPrimary, ReadRange.class))
                .map(read -> read.fetch().withValues())
                .containsExactly(true, false);
        assertThat(cluster.nodes.sentBy(cluster.nonPrimary, PeerRequest.class)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void pageEndsAtByteLimitButHasAtLeastOneKey(boolean isStrong) {
        RangeCluster cluster = new RangeCluster(isStrong, RangeFault.NONE);
        cluster.storeAll(
                0,
                17,
                1,
                "v".repeat(RangeRequest.MAX_BYTES / 16),
                cluster.primaryA,
                cluster.primaryB,
                cluster.primaryC);

        assertThat(cluster.readPage(cluster.primaryA, cluster.request(100, 1)).entries())
                .hasSize(1);
        assertThat(
                        cluster.readPage(
                                        cluster.primaryA,
                                        cluster.request(100, RangeRequest.MAX_BYTES))
                                .entries())
                .hasSize(16);
        assertThat(cluster.readValues(cluster.primaryA, 100)).hasSize(17);
        assertThat(
                        Stream.of(cluster.primaryB, cluster.primaryC)
                                .flatMap(node ->
                                        cluster.nodes.sentBy(node, RangePage.class).stream()))
                .as("pages count the uncompressed size")
                .isNotEmpty()
                .allMatch(page -> page.rows().size() <= 2);
    }

    @Test
    void pageNearItsTimeoutEndsAfterABatchOfSingleKeyReads() {
        RangeCluster cluster = new RangeCluster(false, RangeFault.NONE);
        cluster.storeAll(0, 400, 1, "v", cluster.primaryB, cluster.primaryC);

        RangeOutcome.Page page =
                cluster.readPage(
                        cluster.primaryA, cluster.request(400, 1_000).withTimeout(50_000_000));

        assertThat(page.next()).isNotNull();
        assertThat(page.entries().size() % 16).isZero();
    }

    @Test
    void rangeCanSpanAPartitionAndCollectionListingQueriesOnePartition() {
        RangeCluster cluster = new RangeCluster(true, RangeFault.NONE);
        cluster.store("k", 1, "v", cluster.primaryA, cluster.primaryB, cluster.primaryC);
        long timeout = StrongScriptedCluster.TIMEOUT_NANOS;
        KeyRange entirePartition =
                new KeyRange(RangeCluster.BUCKET, cluster.partition, new byte[0], null, null, true);
        cluster.nodes
                .node(cluster.nonPrimary)
                .strongKeys()
                .listStrong(
                        new ListRequest(
                                RangeCluster.BUCKET,
                                RangeCluster.key("").bytes(),
                                null,
                                9,
                                timeout),
                        _ -> {});

        assertThat(
                        cluster.readPage(
                                        cluster.primaryA,
                                        new RangeRequest(entirePartition, 9, 9, null, timeout))
                                .entries())
                .hasSize(1);
        assertThat(cluster.nodes.sentBy(cluster.nonPrimary, ListPartitions.class))
                .flatExtracting(ListPartitions::starts)
                .hasSize(2);
    }
}
