package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.environment.Event;
import coterie.cluster.status.Health;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import coterie.storage.version.Content;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a read whose round a second key shares, as a {@link ReadGroup}. */
class ReadOperationGroupTest extends ReadScenario {

    private final Key other =
            fixture.keysOf(lone.partitionOf(key), 2).stream()
                    .filter(candidate -> !candidate.equals(key))
                    .findFirst()
                    .orElseThrow();
    private final List<ReadOutcome> otherOutcomes = new ArrayList<>();

    private void startTogether(QuorumSpec quorum) {
        coordinator.startTogether(
                List.of(
                        () -> coordinator.read(newRequest(key), quorum, purpose, outcomes::add),
                        () ->
                                coordinator.read(
                                        newRequest(other), quorum, purpose, otherOutcomes::add)));
    }

    /** Replies to the shared request that the first key is absent. */
    private void replyWithOthers(NodeId peer, boolean isVerified, ReadReply... others) {
        long id = fixture.sentTo(peer, ReplicaRead.class).getFirst().id();
        shard.onReply(
                peer,
                newReply(id, Siblings.NONE, isVerified)
                        .with(new ReadReply.Others(new ShardMap(2), List.of(others))));
    }

    private List<Key> keysAskedOf(NodeId peer) {
        return fixture.sentTo(peer, ReplicaRead.class).stream().map(ReplicaRead::key).toList();
    }

    private void assertOtherKeyHasLeft() {
        assertThat(lone.sent(ReplicaRead.class)).extracting(ReplicaRead::key).contains(other);
        assertThat(otherOutcomes).isEmpty();
    }

    @Test
    void agreeingReplicasAnswerBothKeysInOneRound() {
        lone.store(other, NEW);
        startTogether(strict(2));

        replyWithOthers(second, true, newReply(0, NEW, true));

        assertThat(read().siblings()).isEqualTo(Siblings.NONE);
        assertThat(otherOutcomes).containsExactly(new ReadOutcome.Read(NEW, read().receipt()));
        assertThat(shard.peers().shardsOf(second).shards()).isEqualTo(2);
        assertThat(lone.sent(ReplicaRead.class)).hasSize(1);
    }

    @Test
    void keyWhoseReplicasDifferContinuesWithTheRepliesSoFar() {
        lone.store(other, NEW);
        startTogether(strict(2));

        replyWithOthers(second, true, newReply(0, OLD, true));
        assertThat(otherOutcomes).isEmpty();
        acknowledge(second);

        assertThat(((ReadOutcome.Read) otherOutcomes.getFirst()).siblings()).isEqualTo(NEW);
        assertThat(lone.sent(ReplicaRead.class)).hasSize(1);
    }

    @Test
    void timeoutOfTheRoundAnswersEveryKey() {
        startTogether(strict(2));

        passDeadline();

        assertThat(otherOutcomes).containsExactly(outcome());
    }

    @Test
    void keysPartWhenAReplicaFails() {
        startTogether(strict(2));

        shard.onDisconnected(second);

        assertOtherKeyHasLeft();
    }

    @Test
    void keysPartWhenAReplicaIsSlow() {
        startTogether(strict(2));
        fixture.advanceMillis(FALLBACK_MILLIS - 1);
        assertThat(keysAskedOf(second)).containsExactly(key);

        fixture.advanceMillis(1);

        assertOtherKeyHasLeft();
    }

    @Test
    void keysPartWhenTheLocalReadWaitsForTheDisk() {
        fixture.holdEngineCalls("read");

        startTogether(strict(2));

        assertOtherKeyHasLeft();
    }

    @Test
    void keysPartBeforeAFallbackIsAsked() {
        shard.onDisconnected(second);

        startTogether(sloppy(3));

        assertThat(keysAskedOf(fallback)).containsExactlyInAnyOrder(key, other);
    }

    @Test
    void keysPartInANewEpoch() {
        startTogether(strict(2));

        beginEpoch();

        assertOtherKeyHasLeft();
    }

    @Test
    void partialResultIsNotPassedOnAsComplete() {
        shard.onDisconnected(second);
        shard.onDisconnected(third);

        startTogether(strict(1).with(expectingAllOf(3)));

        assertThat(read().isPartial()).isTrue();
        assertThat(otherOutcomes).containsExactly(read());
    }

    @Test
    void failureThatNeedsNoFurtherReplyIsSharedByAllKeys() {
        shard.onDisconnected(third);
        startTogether(strict(3));
        passDeadline();

        assertThat(otherOutcomes).containsExactly(outcome());
        assertThat(fixture.count(Event.QUORUM_IMPOSSIBLE)).isOne();
    }

    @Test
    void matchingDigestAgreesWithTheValueAtHand() {
        Siblings value = ShardFixture.siblingsWithCounter(1, new Content("t", new byte[600]));
        lone.store(other, value);
        startTogether(strict(2).with(expectingAllOf(3)));

        replyWithOthers(second, true, newReply(0, value, true).asDigestMatch());
        replyWithOthers(third, true, newReply(0, value, true).asDigestMatch());

        assertThat(otherOutcomes).containsExactly(new ReadOutcome.Read(value, read().receipt()));
        assertThat(lone.sent(ReplicaRead.class)).hasSize(2);
    }

    @ParameterizedTest
    @ValueSource(strings = {"no others", "unverified", "other omitted", "other unverified"})
    void inconclusiveReplyLeavesTheOtherKeyToItsOwnRead(String fault) {
        startTogether(strict(2));

        switch (fault) {
            case "no others" -> reply(second, Siblings.NONE);
            case "unverified" -> replyWithOthers(second, false, newReply(0, Siblings.NONE, true));
            case "other omitted" -> replyWithOthers(second, true);
            default -> replyWithOthers(second, true, newReply(0, Siblings.NONE, false));
        }

        assertOtherKeyHasLeft();
    }

    @Test
    void digestMatchIsNoValueIfNoReplicaHasSentOne() {
        node.health().put(ShardFixture.N1, Health.DISK_SLOW);
        startTogether(strict(1));

        replyWithOthers(second, true, newReply(0, NEW, true).asDigestMatch());

        assertOtherKeyHasLeft();
    }

    @ParameterizedTest
    @ValueSource(strings = {"traced", "earlier n", "large", "joining", "behind"})
    void readsThatNeedARoundOfTheirOwnDoNotShareOne(String reason) {
        QuorumSpec quorum = sloppy(2);
        switch (reason) {
            case "traced" -> trace = new RequestTrace();
            case "earlier n" -> quorum = quorum.with(expectingAllOf(2));
            case "large" -> shard.recordMemory().onRead(other, 1 << 18);
            case "joining" -> adopt(afterJoinBegins(new NodeId("joiner")));
            default -> leaveThirdBehind();
        }

        startTogether(quorum);

        assertThat(keysAskedOf(second)).containsExactlyInAnyOrder(key, other);
    }

    @Test
    void readsShareARoundOnlyWithTheSameOptionsAndPurpose() {
        GetRequest plain = newRequest(key);
        GetRequest withN = new GetRequest(key, null, 3, null, null, TIMEOUT_NANOS);
        GetRequest withKind =
                new GetRequest(key, null, null, null, Quorum.Kind.STRICT, TIMEOUT_NANOS);

        coordinator.startTogether(
                List.of(
                        () -> coordinator.read(plain, strict(2), purpose, _ -> {}),
                        () -> coordinator.read(plain, strict(3), purpose, _ -> {}),
                        () -> coordinator.read(plain, strict(2), ReadPurpose.MERGE, _ -> {}),
                        () -> coordinator.read(withN, strict(2), purpose, _ -> {}),
                        () -> coordinator.read(withKind, strict(2), purpose, _ -> {})));

        assertThat(lone.sent(ReplicaRead.class))
                .hasSize(6)
                .allMatch(read -> read.others().isEmpty());
    }

    @Test
    void groupIsLimitedToOneMessage() {
        Runnable read = () -> coordinator.read(newRequest(key), strict(2), purpose, _ -> {});

        coordinator.startTogether(Collections.nCopies(ReplicaRead.MAX_OTHERS + 2, read));

        assertThat(lone.sent(ReplicaRead.class))
                .extracting(request -> request.others().size())
                .containsExactly(ReplicaRead.MAX_OTHERS, 0);
    }
}
