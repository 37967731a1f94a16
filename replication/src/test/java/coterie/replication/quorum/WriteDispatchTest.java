package coterie.replication.quorum;

import static coterie.replication.ShardFixture.N1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.Failure.Outcome;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.replication.OrdinaryShard;
import coterie.replication.ShardFixture;
import coterie.replication.replica.WriteRequest;
import coterie.replication.replica.WriteRequest.ForwardWrite;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.update.Change;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A write that n1 receives. The test responds in place of the other nodes. */
class WriteDispatchTest {
    private static final long TIMEOUT_MILLIS = 5_000;
    private static final WriteOutcome WRITTEN =
            new WriteOutcome.Written(
                    CausalContext.EMPTY, new QuorumReceipt(List.of(), 1, N1, Epoch.FIRST));

    private final ShardFixture fixture = new ShardFixture(6, 16);
    private final OrdinaryShard shard = fixture.n1().shard();
    private final List<WriteOutcome> outcomes = new ArrayList<>();
    private final Set<Long> answeredProbes = new HashSet<>();
    private final Set<NodeId> frozen = new HashSet<>();
    private Key key = findKey(false);

    WriteDispatchTest() {
        fixture.rewriteMessagesFromN2(_ -> null);
    }

    private Key findKey(boolean isReplicatedByN1) {
        return IntStream.range(0, 1_000)
                .mapToObj(ShardFixture::key)
                .filter(each ->
                        TestRings.primaries(fixture.ring(), each, 3).contains(N1)
                                == isReplicatedByN1)
                .findFirst()
                .orElseThrow();
    }

    /** The primaries other than n1. */
    private List<NodeId> peers() {
        return TestRings.primaries(fixture.ring(), key, 3).stream()
                .filter(node -> !node.equals(N1))
                .toList();
    }

    private void put() {
        put(ReplicaCount.Symbolic.ONE, Quorum.Kind.SLOPPY);
    }

    private void put(ReplicaCount w, Quorum.Kind kind) {
        Content value = new Content("a/b", new byte[1]);
        shard.coordinator()
                .put(
                        new PutRequest(
                                key, value, null, 3, w, kind, TIMEOUT_MILLIS * VirtualTime.MILLI),
                        outcomes::add);
        advanceMillis(20);
    }

    /** Peers respond to probes unless they are frozen. */
    private void advanceMillis(long millis) {
        for (long elapsed = 0; elapsed < millis; elapsed += 10) {
            for (NodeId peer : peers()) {
                for (PeerRequest.Probe probe : fixture.sentTo(peer, PeerRequest.Probe.class)) {
                    if (!frozen.contains(peer) && answeredProbes.add(probe.id())) {
                        shard.context().onReply(peer, new PeerReply.Ack(probe.id(), probe.epoch()));
                    }
                }
            }
            fixture.advanceMillis(10);
        }
    }

    private List<ForwardWrite> forwards() {
        return fixture.sentBy(N1, ForwardWrite.class);
    }

    private NodeId recipientOf(ForwardWrite forward) {
        return peers().stream()
                .filter(peer -> fixture.sentTo(peer, ForwardWrite.class).contains(forward))
                .findFirst()
                .orElseThrow();
    }

    private void reply(LongFunction<PeerReply> reply) {
        shard.context()
                .onReply(recipientOf(forwards().getLast()), reply.apply(forwards().getLast().id()));
        advanceMillis(20);
    }

    private void respond(WriteOutcome outcome) {
        reply(id -> new WriteRequest.ForwardReply(id, Epoch.FIRST, outcome));
    }

    private void reject(Reason reason) {
        reply(id -> new PeerReply.Refused(id, Epoch.FIRST, reason));
    }

    private void beginEpoch() {
        fixture.n1()
                .adopt(shard.context().rings().metadata().apply(new Command.BeginEpoch()).state());
        advanceMillis(20);
    }

    private static Failure quorumNotMet(Outcome outcome) {
        return new Failure.QuorumNotMet(2, 0, List.of(), outcome);
    }

    private void assertFailed(Outcome expected, int forwardCount) {
        assertThat(outcomes)
                .singleElement()
                .isInstanceOfSatisfying(
                        Failure.QuorumNotMet.class,
                        failure -> assertThat(failure.outcome()).isEqualTo(expected));
        assertOnlyForwarded(forwardCount);
    }

    private void assertOnlyForwarded(int count) {
        advanceMillis(TIMEOUT_MILLIS);
        assertThat(outcomes).hasSize(1);
        assertThat(forwards()).hasSize(count);
        assertThat(fixture.sentBy(N1, WriteRequest.Replicate.class)).isEmpty();
        assertThat(fixture.n1().engine().hintBacklogs()).isEmpty();
    }

    private void assertSucceedsWithForward(int number) {
        assertThat(outcomes).isEmpty();
        respond(WRITTEN);
        assertThat(outcomes).containsExactly(WRITTEN);
        assertOnlyForwarded(number);
    }

    static Stream<Failure> failuresWithoutEffect() {
        return Stream.of(
                Failure.StorageFull.FULL,
                Failure.Overloaded.OVERLOADED,
                new Failure.NotReady("starting"),
                new Failure.NoLease(N1),
                quorumNotMet(Outcome.NOTHING_DONE));
    }

    @ParameterizedTest
    @MethodSource("failuresWithoutEffect")
    void writeThatWasNotAppliedGoesToTheNextPrimary(Failure failure) {
        put();
        respond(failure);

        assertSucceedsWithForward(2);
        assertThat(forwards()).map(this::recipientOf).doesNotHaveDuplicates();
    }

    @ParameterizedTest
    @MethodSource("failuresWithoutEffect")
    void writeThatNoPrimaryAppliesFailsWithTheirReason(Failure failure) {
        put(ReplicaCount.Symbolic.ONE, Quorum.Kind.STRICT);
        peers().forEach(_ -> respond(failure));

        assertThat(outcomes).containsExactly(failure);
        assertOnlyForwarded(3);
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "STORAGE_FAILED")
    void rejectedWriteIsForwardedAgain(Reason reason) {
        put();
        reject(reason);

        assertSucceedsWithForward(2);
    }

    static Stream<Named<Consumer<WriteDispatchTest>>> unknownOutcomes() {
        return Stream.of(
                Named.of("missed quorum", test -> test.respond(quorumNotMet(Outcome.UNKNOWN))),
                Named.of("failed commit", test -> test.reject(Reason.STORAGE_FAILED)),
                Named.of(
                        "lost connection",
                        test ->
                                test.shard
                                        .context()
                                        .onDisconnected(
                                                test.recipientOf(test.forwards().getLast()))),
                Named.of("silence", test -> test.advanceMillis(TIMEOUT_MILLIS)));
    }

    @ParameterizedTest
    @MethodSource("unknownOutcomes")
    void writeThatMayHaveBeenAppliedEndsAsUnknownDespiteAnEarlierRejection(
            Consumer<WriteDispatchTest> event) {
        put();
        respond(quorumNotMet(Outcome.NOTHING_DONE));
        event.accept(this);
        advanceMillis(10);

        assertFailed(Outcome.UNKNOWN, 2);
    }

    @Test
    void invalidWriteIsNotRepeated() {
        WriteOutcome invalid = new WriteOutcome.Rejected(Change.WrongType.WRONG_TYPE);
        put();
        respond(invalid);

        assertThat(outcomes).containsExactly(invalid);
        assertOnlyForwarded(1);
    }

    @Test
    void frozenPrimaryGetsNoWriteEvenIfItThaws() {
        frozen.add(peers().getFirst());
        put();
        advanceMillis(50);
        frozen.clear();
        advanceMillis(20);

        assertSucceedsWithForward(1);
        assertThat(forwards()).map(this::recipientOf).containsExactly(peers().get(1));
    }

    @Test
    void strictWriteToFrozenPrimariesIsKnownNotToBeApplied() {
        frozen.addAll(peers());
        put(ReplicaCount.Symbolic.ONE, Quorum.Kind.STRICT);
        advanceMillis(TIMEOUT_MILLIS);

        assertFailed(Outcome.NOTHING_DONE, 0);
    }

    @Test
    void strictWriteToDisconnectedPrimariesFailsAtOnce() {
        peers().forEach(shard.context()::onDisconnected);
        put(ReplicaCount.Symbolic.ONE, Quorum.Kind.STRICT);

        assertFailed(Outcome.NOTHING_DONE, 0);
        assertThat(fixture.count(Event.FORWARD_PROBED)).isZero();
    }

    @Test
    void failureDoesNotWaitForUnresponsivePrimaries() {
        frozen.addAll(peers().subList(1, 3));
        put();
        respond(Failure.Overloaded.OVERLOADED);
        advanceMillis(TIMEOUT_MILLIS / 2);

        assertThat(outcomes).containsExactly(Failure.Overloaded.OVERLOADED);
    }

    @Test
    void fallbackCoordinatesOnceNoPrimaryResponds() {
        frozen.addAll(peers());
        put();
        assertThat(outcomes).isEmpty();
        advanceMillis(TIMEOUT_MILLIS);

        assertThat(outcomes).singleElement().isInstanceOf(WriteOutcome.Written.class);
        assertThat(fixture.count(Event.WRITE_COORDINATED_BY_FALLBACK)).isOne();
        assertThat(forwards()).isEmpty();
    }

    @Test
    void fullFallbackIsTriedOnce() {
        peers().forEach(shard.context()::onDisconnected);
        fixture.diskOfN1().fill(false);
        put();

        assertFailed(Outcome.NOTHING_DONE, 0);
        assertThat(fixture.count(Event.WRITE_COORDINATED_BY_FALLBACK)).isOne();
    }

    /** Reads keep using such a primary, and would miss the write. */
    @ParameterizedTest
    @CsvSource({"FULL, false", "OVERLOADED, false", "NOT_READY, true"})
    void noFallbackCoordinatesAfterAFullOrOverloadedPrimary(Reason first, boolean fallsBack) {
        put();
        reject(first);
        reject(Reason.NOT_READY);
        reject(Reason.NOT_READY);

        assertThat(outcomes)
                .singleElement()
                .isInstanceOf(fallsBack ? WriteOutcome.Written.class : Failure.class);
    }

    @Test
    void oneFullPrimaryDoesNotHideTheReasonOfTheOthers() {
        put();
        respond(Failure.Overloaded.OVERLOADED);
        respond(Failure.Overloaded.OVERLOADED);
        respond(Failure.StorageFull.FULL);

        assertThat(outcomes).containsExactly(Failure.Overloaded.OVERLOADED);
    }

    @Test
    void latePrimariesGetMoreTimeUntilThereIsNoLimit() {
        put();
        for (int turn = 0; turn < 4; turn++) {
            reject(Reason.EXPIRED);
        }

        List<Integer> limits = forwards().stream().map(ForwardWrite::refuseAfterMillis).toList();
        assertThat(limits.subList(0, 3)).isSorted().doesNotHaveDuplicates().doesNotContain(0);
        assertThat(limits).endsWith(0);
        assertThat(forwards().subList(0, 3)).map(this::recipientOf).isEqualTo(peers());
        assertSucceedsWithForward(5);
    }

    @ParameterizedTest
    @CsvSource({
        "ALL, STRICT, 0, false",
        "ALL, SLOPPY, 0, true",
        "ONE, STRICT, 1, true",
        "ONE, STRICT, 2, false"
    })
    void attemptHasATimeLimitOnlyIfAnotherCoordinatorCouldBeFaster(
            ReplicaCount.Symbolic w, Quorum.Kind kind, int down, boolean hasLimit) {
        peers().subList(0, down).forEach(shard.context()::onDisconnected);
        put(w, kind);

        assertThat(forwards().getFirst().refuseAfterMillis() > 0).isEqualTo(hasLimit);
    }

    @Test
    void newEpochDoesNotRepeatAForwardedWrite() {
        put();
        beginEpoch();

        assertSucceedsWithForward(1);
    }

    @Test
    void rejectionsOfAnEarlierEpochDoNotCount() {
        put();
        reject(Reason.OVERLOADED);
        reject(Reason.OVERLOADED);
        beginEpoch();
        reject(Reason.OVERLOADED);

        assertSucceedsWithForward(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writeWaitsForTheNewerRingOfItsCoordinator(boolean arrives) {
        put();
        reply(id -> new PeerReply.Refused(id, Epoch.FIRST.next(), Reason.OTHER_EPOCH));
        advanceMillis(1_000);
        assertThat(forwards()).hasSize(1);

        if (arrives) {
            beginEpoch();
            assertSucceedsWithForward(2);
        } else {
            advanceMillis(TIMEOUT_MILLIS);
            assertFailed(Outcome.NOTHING_DONE, 1);
        }
    }

    @Test
    void fullPrimaryForwardsItsOwnWrite() {
        key = findKey(true);
        fixture.diskOfN1().fill(false);
        put();

        assertSucceedsWithForward(1);
    }

    @Test
    void primaryIsNotItsOwnFallback() {
        key = findKey(true);
        fixture.n1().engine().close(() -> {});
        put();
        peers().forEach(_ -> reject(Reason.NOT_READY));

        assertThat(outcomes).singleElement().isInstanceOf(Failure.NotReady.class);
        assertThat(fixture.count(Event.WRITE_COORDINATED_BY_FALLBACK)).isZero();
    }

    @Test
    void primaryThatHasDisconnectedMeanwhileIsTriedLast() {
        put();
        shard.context().onDisconnected(peers().get(1));
        reject(Reason.NOT_READY);

        assertSucceedsWithForward(2);
        assertThat(recipientOf(forwards().getLast())).isEqualTo(peers().getLast());
    }

    @Test
    void writeWithoutRemainingTimeIsNotAttempted() {
        key = findKey(true);
        shard.coordinator()
                .put(
                        new PutRequest(
                                key, new Content("a/b", new byte[1]), null, 3, null, null, 0),
                        outcomes::add);
        advanceMillis(20);

        assertFailed(Outcome.NOTHING_DONE, 0);
    }

    @Test
    void forwardedWritesOfAPrimaryKeepTheirOrder() {
        key = findKey(true);
        fixture.diskOfN1().fill(false);
        long fastMillis = fixture.wallMillis() + 1_000;
        put();
        respond(
                new WriteOutcome.Written(
                        CausalContext.EMPTY,
                        new QuorumReceipt(List.of(), 1, N1, Epoch.FIRST),
                        fastMillis));
        put();

        assertThat(forwards().getLast().latestMillis()).isGreaterThanOrEqualTo(fastMillis);
    }

    @Test
    void localAttemptIsNeitherRepeatedInANewEpochNorDeniedAtTheDeadline() {
        put(ReplicaCount.Symbolic.ALL, Quorum.Kind.SLOPPY);
        peers().forEach(_ -> reject(Reason.NOT_READY));
        beginEpoch();
        advanceMillis(TIMEOUT_MILLIS);

        assertThat(outcomes)
                .singleElement()
                .hasFieldOrPropertyWithValue("outcome", Outcome.UNKNOWN);
        assertThat(fixture.count(Event.WRITE_COORDINATED_BY_FALLBACK)).isOne();
        assertThat(forwards()).hasSize(3);
    }
}
