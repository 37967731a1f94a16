package coterie.replication.quorum;

import static coterie.cluster.api.Failure.ReplicaState.OK;
import static coterie.cluster.api.Failure.ReplicaState.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.RequestTrace;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.status.Health;
import coterie.replication.ShardFixture;
import coterie.replication.replica.WriteRequest;
import coterie.replication.replica.WriteRequest.Replicate;
import coterie.replication.replica.WriteRequest.ReplicateGroup;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.MapReplica;
import coterie.storage.ShardMap;
import coterie.storage.map.MapEntry;
import coterie.storage.update.Change;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how writes join a {@link WriteGroup}, and how they continue when they leave it. */
class WriteOperationGroupTest extends WriteScenario {

    private final List<Key> keys = fixture.keysOf(lone.partitionOf(key), 3);
    private final List<WriteOperation> writes = new ArrayList<>();

    private void startTogether(QuorumSpec quorum, Value... values) {
        coordinator.writeTogether(() -> {
            for (int i = 0; i < values.length; i++) {
                writes.add(start(keys.get(i), values[i], quorum));
            }
        });
    }

    private void putTogether(QuorumSpec quorum) {
        startTogether(quorum, SMALL, SMALL);
        lone.settle();
    }

    private void acknowledgeAll(NodeId peer) {
        for (Replicate request : fixture.sentTo(peer, Replicate.class)) {
            shard.onReply(peer, new PeerReply.Stored(request.id(), request.epoch()));
        }
        lone.settle();
    }

    private void assertWritten(int count) {
        assertThat(outcomes).hasSize(count).hasOnlyElementsOfType(WriteOutcome.Written.class);
    }

    @Test
    void groupSendsOneMessageToEachPrimaryAndRespondsAtW() {
        long latency = shard.peers().writeLatencyNanos();
        putTogether(strict(2));
        assertThat(outcomes).isEmpty();

        acknowledge(second);
        assertWritten(2);
        long sampled = shard.peers().writeLatencyNanos();
        acknowledge(third);
        assertNothingAwaitsLateReplies();
        passDeadline();

        assertWritten(2);
        assertThat(shard.peers().writeLatencyNanos()).isEqualTo(sampled).isGreaterThan(latency);
        assertThat(lone.sent(WriteRequest.class)).hasSize(2);
        assertThat(recipientsOf(ReplicateGroup.class)).containsExactly(second, third);
        assertThat(fixture.count(Event.WRITES_SHARED_ROUND)).isOne();
        assertThat(hintTargets()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"sloppy", "traced", "extra", "joint", "region", "hung", "map", "alone"})
    void writesThatNeedARoundOfTheirOwnDoNotJoin(String reason) {
        QuorumSpec quorum = strict(2);
        switch (reason) {
            case "sloppy" -> quorum = sloppy(2);
            case "traced" -> trace = new RequestTrace();
            case "extra" -> quorum = quorum.with(expectingAllOf(3));
            case "joint" -> adopt(afterJoinBegins(new NodeId("joiner")));
            case "region" -> {
                addRegion();
                quorum = LOCAL;
            }
            case "hung" -> node.health().put(third, Health.DISK_HUNG);
            default -> {}
        }
        if (reason.equals("map")) {
            coordinator.writeTogether(() -> {
                startMapUpdate(List.of(MapEntry.flag("f")), strict(2));
                startMapUpdate(List.of(MapEntry.flag("g")), strict(2));
            });
        } else if (reason.equals("alone")) {
            startTogether(quorum, SMALL);
        } else {
            startTogether(quorum, SMALL, SMALL);
        }
        passDeadline();

        assertThat(lone.sent(ReplicateGroup.class)).isEmpty();
        assertThat(outcomes).hasSize(reason.equals("alone") ? 1 : 2);
    }

    @Test
    void writesWithOtherQuorumsFormOtherGroups() {
        coordinator.writeTogether(() -> {
            for (int i = 0; i < 4; i++) {
                start(keys.get(i / 2), SMALL, strict(2 + i % 2));
            }
        });
        lone.settle();

        assertThat(fixture.sentTo(second, ReplicateGroup.class))
                .extracting(group -> group.records().size())
                .containsExactly(2, 2);
    }

    @Test
    void largeRecordLeavesItsGroup() {
        startTogether(strict(2), SMALL, SMALL, LARGE);
        lone.settle();

        assertThat(fixture.sentTo(second, ReplicateGroup.class).getFirst().records()).hasSize(2);
        acknowledgeAll(second);
        assertWritten(1);
    }

    @Test
    void writeThatTheStorageRejectsLeavesTheOthersInTheGroup() {
        fixture.holdEngineCalls("update");
        startTogether(strict(2), SMALL, SMALL, SMALL);
        Change change = new MapReplica(1).apply(storing(SMALL));

        writes.get(0).onApplied(change);
        writes.get(1).onApplied(change);
        assertThat(lone.sent(ReplicateGroup.class)).isEmpty();
        writes.get(2).onCompleted(new UpdateOutcome.Rejected(UpdateOutcome.Cause.FULL));
        assertThat(outcome()).isEqualTo(Failure.StorageFull.FULL);

        acknowledge(second);
        writes.get(0).onCompleted(new UpdateOutcome.Durable(change));
        assertThat(outcomes).as("the coordinator counts once all are durable").hasSize(1);
        writes.get(1).onCompleted(new UpdateOutcome.Failed("sync"));
        assertThat(outcomes).hasSize(2).last().isInstanceOf(WriteOutcome.Written.class);
        acknowledgeAll(third);

        assertThat(outcomes).hasSize(3).last().isInstanceOf(WriteOutcome.Written.class);
        assertThat(recipientsOf(Replicate.class)).containsExactly(third);
    }

    @Test
    void rejectedGroupIsResentAsSingleWritesToThePrimariesThatLackIt() {
        putTogether(strict(3));
        acknowledge(second);

        reject(third);
        assertThat(recipientsOf(Replicate.class)).containsExactly(third, third);
        assertThat(shard.peers().shardsOf(third).shards()).isOne();
        acknowledgeAll(third);

        assertWritten(2);
    }

    @Test
    void peerThatSplitsTheGroupAmongItsShardsIsAssumedToHaveMany() {
        putTogether(strict(2));

        lone.reject(second, PeerReply.Reason.UNSUPPORTED);

        assertThat(shard.peers().shardsOf(second).shards()).isEqualTo(ShardMap.MAX_SHARDS);
    }

    @Test
    void formerMembersKeepTheirDeadline() {
        putTogether(strict(2));
        shard.onDisconnected(second);

        passDeadline();

        assertThat(outcomes).hasSize(2).hasOnlyElementsOfType(Failure.QuorumNotMet.class);
    }

    @Test
    void answeredMembersWaitForLateRepliesOnlyWithinTheLimit() {
        putTogether(strict(1));
        acknowledge(second);
        assertThat(freeLateReplySlots()).isEqualTo(1_023);

        reject(third);

        assertWritten(2);
        assertThat(fixture.count(Event.HINT_STORED)).as("one member has the group's slot").isOne();
    }

    @Test
    void groupThatMayNotWaitForLateRepliesLeavesHints() {
        assertNothingAwaitsLateReplies();
        putTogether(strict(2));
        assertThat(outcomes).isEmpty();

        acknowledge(second);

        assertWritten(2);
        assertThat(hintTargets()).containsExactly(third);
    }

    @Test
    void groupWithoutRepliesTimesOutWithHints() {
        putTogether(strict(2));

        passDeadline();

        assertThat(outcomes)
                .extracting(RequestScenario::statesIn)
                .containsExactly(List.of(OK, TIMEOUT, TIMEOUT), List.of(OK, TIMEOUT, TIMEOUT));
        assertThat(lone.sent(Replicate.class)).isEmpty();
        assertThat(hintTargets()).containsExactlyInAnyOrder(second, third);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 4"})
    void newEpochRestartsOnlyAnUnansweredGroup(int w, int resent) {
        putTogether(strict(w));

        beginEpoch();

        assertThat(lone.sent(Replicate.class)).hasSize(resent);
        assertThat(freeLateReplySlots()).isEqualTo(w == 1 ? 1_023 : 1_024);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 100})
    void memberThatWaitsForTheStorageDoesNotHoldTheOthers(int timeoutMillis) {
        storageTimeoutMillis = timeoutMillis;
        fixture.holdEngineCalls("update");
        startTogether(strict(2), SMALL, SMALL);
        writes.getFirst().onApplied(new MapReplica(1).apply(storing(SMALL)));
        fixture.advanceMillis((timeoutMillis == 0 ? FALLBACK_MILLIS : timeoutMillis) - 1);
        assertThat(lone.sent(WriteRequest.class)).isEmpty();

        fixture.advanceMillis(2);

        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
        assertThat(writes.getFirst().isCallerWaiting()).isTrue();
        assertThat(writes.getLast().isCallerWaiting()).isEqualTo(timeoutMillis == 0);
    }

    @Test
    void groupIsSentOnceItsRemainingMembersHaveTheirDots() {
        fixture.holdEngineCalls("update");
        startTogether(strict(2), SMALL, SMALL, SMALL);
        Change change = new MapReplica(1).apply(storing(SMALL));
        writes.get(0).onApplied(change);
        writes.get(1).onApplied(change);

        writes.get(0).onCompleted(new UpdateOutcome.Failed("sync"));
        assertThat(lone.sent(ReplicateGroup.class)).isEmpty();
        writes.get(2).onApplied(change);

        assertThat(recipientsOf(ReplicateGroup.class)).containsExactly(second, third);
    }

    @Test
    void formerMemberCountsItsOwnSyncAndTheAcknowledgementsOfTheGroup() {
        fixture.holdEngineCalls("update");
        startTogether(strict(2), SMALL, SMALL);
        Change change = new MapReplica(1).apply(storing(SMALL));
        writes.forEach(write -> write.onApplied(change));
        writes.getFirst().onCompleted(new UpdateOutcome.Durable(change));
        acknowledge(second);

        reject(third);

        assertWritten(1);
    }

    @Test
    void groupThatAllHaveLeftSendsNothing() {
        lone.store(
                keys.getFirst(),
                ShardFixture.siblingsWithCounter(1, new Content("t", new byte[300])));

        startTogether(strict(2), SMALL, LARGE);
        passDeadline();

        assertThat(lone.sent(ReplicateGroup.class)).isEmpty();
        assertThat(lone.sent(WriteRequest.ReplicateDelta.class)).hasSize(2);
    }

    @Test
    void groupIsLimitedToOneMessageAndCountsAsMemory() {
        Content value = new Content("t", new byte[100]);
        List<Key> many = fixture.keysOf(lone.partitionOf(key), ReplicateGroup.MAX_RECORDS + 1);

        coordinator.writeTogether(() -> many.forEach(each -> start(each, value, strict(2))));
        lone.settle();

        assertThat(recipientsOf(Replicate.class)).containsExactly(second, third);
        assertThat(memory.used()).isEqualTo(ReplicateGroup.MAX_RECORDS * 100L);
    }
}
