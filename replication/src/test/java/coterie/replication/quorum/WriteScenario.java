package coterie.replication.quorum;

import static coterie.replication.ShardFixture.N1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.settings.NodeSettings;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.Target;
import coterie.storage.HintBacklog;
import coterie.storage.MapReplica;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.SeenCounters;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.MapWrite;
import coterie.storage.update.Update;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;

/** Starts writes on n1. A test can change the fields before it starts one. */
abstract class WriteScenario extends RequestScenario {

    static final QuorumSpec LOCAL =
            new QuorumSpec(3, new ReplicaCount.Exactly(2), Quorum.Kind.LOCAL);

    final List<WriteOutcome> outcomes = new ArrayList<>();
    Target self = Target.primary(N1);
    WriteOptions options = WriteOptions.DEFAULT;
    boolean isLastWriteWins;
    long storageTimeoutMillis;
    int withdrawals;

    WriteOperation prepare(Key written, KeyWrite action, QuorumSpec quorum) {
        PutRequest request =
                new PutRequest(written, action, null, null, options, TIMEOUT_NANOS, trace);
        return new WriteOperation(
                        coordinator, request, self, quorum, isLastWriteWins, outcomes::add)
                .prepare(storageTimeoutMillis * VirtualTime.MILLI, () -> withdrawals++);
    }

    Update storing(Value value) {
        return new CoordinatedWrite(
                CausalContext.EMPTY,
                value,
                fixture.wallMillis(),
                3,
                NodeSettings.DEFAULT.siblingLimits(),
                isLastWriteWins);
    }

    WriteOperation start(Key written, Value value, QuorumSpec quorum) {
        WriteOperation operation = prepare(written, new KeyWrite.Store(value), quorum);
        operation.start(storing(value), Siblings.NONE);
        return operation;
    }

    /** Returns once the local disk has synced the write. */
    void put(Value value, QuorumSpec quorum) {
        start(key, value, quorum);
        lone.settle();
    }

    void put(QuorumSpec quorum) {
        put(SMALL, quorum);
    }

    void startMapUpdate(List<MapEntry> entries, QuorumSpec quorum) {
        MapUpdate update = MapReplica.adding(entries.toArray(MapEntry[]::new));
        long now = fixture.wallMillis();
        prepare(key, new KeyWrite.UpdateMap(update), quorum)
                .start(
                        new MapWrite(
                                update,
                                Siblings.NONE,
                                Siblings.NONE,
                                null,
                                SeenCounters.NONE,
                                now,
                                3,
                                now,
                                now,
                                MapUpdate.MAX_ENTRIES,
                                null),
                        Siblings.NONE);
    }

    /**
     * Replaces the cluster by three nodes in the home region and one in another, which it returns.
     */
    NodeId addRegion() {
        NodeId remote = new NodeId("remote");
        replaceMembers(
                Member.of(N1),
                Member.of(second),
                Member.of(third),
                new Member(remote, Member.DEFAULT_ZONE, Member.of(remote).weight(), "far"));
        return remote;
    }

    void replaceMembers(Member... members) {
        Ring ring = Ring.initial(List.of(members), 8);
        adopt(Membership.initial(ring).skipToEpoch(shard.epoch().next()));
    }

    WriteOutcome outcome() {
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    WriteOutcome.Written written() {
        return (WriteOutcome.Written) outcome();
    }

    /** The nodes for which n1 holds a hint, once its disk has synced. */
    List<NodeId> hintTargets() {
        lone.settle();
        return lone.engine.hintBacklogs().stream().map(HintBacklog::target).toList();
    }
}
