package coterie.replication.quorum;

import static coterie.replication.ShardFixture.siblingsWithCounter;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Key;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Starts reads on n1. A test can change the fields before it starts one. */
abstract class ReadScenario extends RequestScenario {

    static final Siblings OLD = siblingsWithCounter(1);
    static final Siblings NEW = siblingsWithCounter(2);

    final List<ReadOutcome> outcomes = new ArrayList<>();
    ReadPurpose purpose = ReadPurpose.RETURN;
    @Nullable CausalContext minContext;
    Quorum.@Nullable Kind requestedKind;
    long timeoutMillis = TIMEOUT_MILLIS;
    boolean overlapsWrites;

    GetRequest newRequest(Key read) {
        long timeoutNanos = timeoutMillis * VirtualTime.MILLI;
        return new GetRequest(
                read, minContext, null, null, requestedKind, timeoutNanos, trace, overlapsWrites);
    }

    ReadOperation newOperation(QuorumSpec quorum) {
        return new ReadOperation(
                shard, coordinator.replica(), newRequest(key), quorum, purpose, outcomes::add);
    }

    void start(QuorumSpec quorum) {
        newOperation(quorum).start();
    }

    /** Records that the third primary has missed a ring change. */
    void leaveThirdBehind() {
        SortedMap<NodeId, Set<PartitionId>> behind =
                new TreeMap<>(Map.of(third, Set.of(lone.partitionOf(key))));
        MissedChanges missed = new MissedChanges(new TreeSet<>(), behind, 2);
        adopt(shard.rings().metadata().membership().with(missed));
    }

    ReplicaRead lastRead(NodeId peer) {
        return fixture.sentTo(peer, ReplicaRead.class).getLast();
    }

    ReadReply newReply(long id, Siblings siblings, boolean isVerified) {
        return new ReadReply(id, shard.epoch(), new ReplicatedRecord(siblings, 3), isVerified);
    }

    /** Replies without letting any time pass. */
    void reply(NodeId peer, Siblings siblings, boolean isVerified) {
        shard.onReply(peer, newReply(lastRead(peer).id(), siblings, isVerified));
    }

    void reply(NodeId peer, Siblings siblings) {
        reply(peer, siblings, true);
    }

    ReadOutcome outcome() {
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    ReadOutcome.Read read() {
        return (ReadOutcome.Read) outcome();
    }
}
