package coterie.features.scan;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.shard.ShardContext;
import coterie.replication.quorum.QuorumRules;
import coterie.replication.quorum.ReadOperation;
import coterie.replication.quorum.ReadPurpose;
import coterie.replication.replica.Replica;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The key space of ordinary keys, for listings.
 *
 * @param quorum the number of replicas of the bucket's keys, and how many must respond
 * @param requiresVerifiedReplicas whether a replica counts only if it has lost no writes
 */
record OrdinaryKeyListingSource(
        ShardContext shard,
        Replica replica,
        QuorumSpec quorum,
        boolean requiresVerifiedReplicas,
        boolean mustBeComplete,
        ListRequest request)
        implements ListingSource {

    @Override
    public List<PreferenceList> preferenceLists(PartitionId partition) {
        return List.of(shard.placement().readList(partition, quorum.n(), quorum.kind()));
    }

    @Override
    public boolean isStrong() {
        return false;
    }

    /**
     * During a ring change, and until all members have caught up with it, reads have more to do.
     */
    @Override
    public boolean listsRecords(PartitionId partition) {
        return request.purpose() == ListRequest.Purpose.EXPORT
                && shard.rings().metadata().supports(ClusterVersion.V0_11)
                && shard.placement().writeLists(partition, quorum.n(), quorum.kind()).size() == 1
                && shard.rings()
                        .metadata()
                        .membership()
                        .missedChanges()
                        .membersAffecting(
                                partition,
                                Math.max(quorum.n(), Objects.requireNonNullElse(request.n(), 0)))
                        .isEmpty();
    }

    @Override
    public List<ReadOutcome.@Nullable Read> toValues(List<ReadOutcome.@Nullable Read> records) {
        BucketProperties bucket = shard.rings().bucketProperties(request.bucket());
        if (!shard.mayServe(Objects.requireNonNullElse(request.kind(), bucket.kind()))) {
            return List.of();
        }
        long nowMillis = shard.expiryCutoffMillis();
        List<ReadOutcome.@Nullable Read> values = new ArrayList<>(records.size());
        for (ReadOutcome.Read record : records) {
            values.add(
                    record == null
                            ? null
                            : record.visibleToClient(bucket, nowMillis, shard.storesReceipts()));
        }
        return Collections.unmodifiableList(values);
    }

    @Override
    public void read(Key key, long timeoutNanos, Consumer<ReadOutcome> listener) {
        BucketProperties bucket = shard.rings().bucketProperties(key.bucket());
        QuorumSpec overlapping =
                QuorumRules.of(shard, bucket, quorum.kind(), null)
                        .forOverlappingRead(quorum, false);
        GetRequest get = new GetRequest(key, null, null, null, quorum.kind(), timeoutNanos);
        new ReadOperation(shard, replica, get, overlapping, ReadPurpose.FIND_ALL, listener).start();
    }

    /** The replica's queue of scans may soon have room again. */
    @Override
    public boolean isRetryable(PeerReply.Reason rejection) {
        return rejection == PeerReply.Reason.OVERLOADED;
    }
}
