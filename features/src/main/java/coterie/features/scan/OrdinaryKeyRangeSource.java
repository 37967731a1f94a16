package coterie.features.scan;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.ReadOperation;
import coterie.replication.quorum.ReadPurpose;
import coterie.replication.replica.Replica;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rules for range reads of ordinary keys, which are those of a {@link ReadOperation} without
 * fallbacks.
 *
 * @param kind the kind that the request or bucket names, which decides whether a lease is needed
 */
record OrdinaryKeyRangeSource(
        ShardContext shard,
        Replica replica,
        BucketProperties bucket,
        QuorumSpec quorum,
        Quorum.Kind kind,
        int otherN,
        boolean mustBeComplete)
        implements RangeSource {

    @Override
    public boolean isStrong() {
        return false;
    }

    @Override
    public RangeSource requiringOtherN() {
        QuorumSpec joint = quorum.with(ExtraQuorum.majorityOf(otherN));
        return new OrdinaryKeyRangeSource(
                shard, replica, bucket, joint, kind, otherN, mustBeComplete);
    }

    @Override
    public boolean needsLease() {
        return shard.placement().needsLease(kind);
    }

    @Override
    public List<PreferenceList> preferenceLists(PartitionId partition) {
        return List.of(shard.placement().readList(partition, quorum.n(), quorum.kind()));
    }

    /** During a ring change, a read may have to write back to the other ring's replicas. */
    @Override
    public boolean isAgreementSufficient(PartitionId partition) {
        return shard.placement()
                        .writeLists(partition, quorum.maxReplicaCount(), quorum.kind())
                        .size()
                == 1;
    }

    @Override
    public RangeOutcome.@Nullable Entry resolveUnanimous(
            Key key, RangeRow row, QuorumReceipt receipt) {
        Siblings siblings = row.siblings();
        return siblings == null || !isAgreementSufficient(shard.rings().partitionOf(key))
                ? null
                : entry(key, new ReadOutcome.Read(siblings, receipt));
    }

    @Override
    public void read(
            Key key,
            long timeoutNanos,
            Consumer<RangeOutcome.Entry> onEntry,
            Consumer<Failure> onFailure) {
        GetRequest request = new GetRequest(key, null, null, quorum.count(), kind, timeoutNanos);
        Consumer<ReadOutcome> listener =
                outcome -> {
                    switch (outcome) {
                        case ReadOutcome.Read read -> onEntry.accept(entry(key, read));
                        case Failure failure -> onFailure.accept(failure);
                    }
                };
        new ReadOperation(shard, replica, request, quorum, ReadPurpose.RETURN, listener).start();
    }

    private RangeOutcome.Entry entry(Key key, ReadOutcome.Read read) {
        return new RangeOutcome.Entry(
                key,
                read.visibleToClient(bucket, shard.expiryCutoffMillis(), shard.storesReceipts()),
                null);
    }
}
