package coterie.replication.quorum;

import coterie.cluster.api.Failure;
import coterie.cluster.api.PutRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.shard.Claim;
import coterie.cluster.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.map.EntrySearch;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.MapWrite;
import coterie.storage.version.Siblings;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The steps of a {@link WriteAttempt} that updates a map: it chooses the read that the update
 * needs, and builds the {@link MapWrite}. After a read of the whole key, the attempt starts them
 * again.
 */
record MapSteps(
        WriteAttempt attempt,
        ShardContext shard,
        PutRequest request,
        QuorumSpec quorum,
        MapUpdate update) {

    /**
     * Runs the update, unless corruption may have destroyed the map. An update that found no record
     * would begin a new map and hide the loss, of which only other replicas may know. So a replica
     * that is new, unverified or damaged, and has no record, reads from the others first.
     */
    void start() {
        Key key = request.key();
        PartitionId partition = shard.rings().partitionOf(key);
        BucketProperties bucket = attempt.bucket();
        Claim claim = attempt.claim();
        boolean mayBeNewReplica =
                bucket.lowestN() < bucket.n()
                        || !shard.placement()
                                .readReplicas(partition)
                                .contains(shard.self(), quorum.n());
        boolean mayMissLoss = mayBeNewReplica || claim.mayBeLost();
        if (attempt.readSiblings() != null || (!mayMissLoss && claim == Claim.COMPLETE)) {
            readAndWrite();
            return;
        }
        Consumer<Siblings> onFound =
                found -> {
                    if (found.context().isEmpty() && claim.mayBeLost()) {
                        attempt.fail(WriteAttempt.DAMAGED);
                    } else {
                        attempt.ifStillPrimary(this::readAndWrite);
                    }
                };
        shard.engine()
                .read(
                        key,
                        local -> {
                            if (local.siblings().hasNoWrite()) {
                                // A replica that is merely unverified has no reason to suspect a
                                // loss, so it waits only for responsive replicas.
                                attempt.readMajority(
                                        mayMissLoss ? ReadPurpose.MERGE : ReadPurpose.FIND_LOSS,
                                        mayMissLoss && attempt.needsMajority(),
                                        onFound);
                            } else {
                                onFound.accept(local.siblings());
                            }
                        });
    }

    /**
     * A removal must know which entries exist. An update with a context or in a session must follow
     * the client's earlier writes, a new expiry or assignment must follow the earlier ones, and a
     * request id may have been used at another replica.
     */
    private void readAndWrite() {
        boolean isUnread = attempt.readSiblings() == null;
        if (update.needsClusterTime() && attempt.lacksClusterTime()) {
            attempt.fail(Failure.NotReady.NO_CLUSTER_TIME);
        } else if (isUnread && update.hasRemovals() && request.context() == null) {
            readForRemovals();
        } else if (isUnread
                && (request.context() != null || quorum.kind() == Quorum.Kind.SESSION)) {
            attempt.read();
        } else if (isUnread && update.assigns() && !shard.storesReceipts()) {
            attempt.readMajority(ReadPurpose.MERGE, attempt.needsMajority(), attempt::restartWith);
        } else if (isUnread
                && (update.expiresAtMillis().isPresent()
                        || update.receipt() != null
                        || update.assigns())) {
            attempt.readMajority(
                    ReadPurpose.REPLACE,
                    EntrySearch.selectionFor(update),
                    attempt.needsMajority(),
                    selected -> attempt.ifStillPrimary(() -> write(selected)));
        } else {
            write(Siblings.NONE);
        }
    }

    /**
     * Reads the map to find the entries that the update removes. A lower R in the request lowers
     * the read's quorum. A higher R is required only if it promises an overlap. Otherwise it is
     * only expected, and the update continues without it.
     */
    private void readForRemovals() {
        QuorumRules rules = attempt.rules();
        ReplicaCount r = request.options().r();
        ReplicaCount defaultR = rules.defaultR(quorum);
        QuorumSpec readQuorum =
                r != null
                                && r.resolve(quorum.n()) > defaultR.resolve(quorum.n())
                                && !rules.promisesOverlap(quorum, r)
                        ? rules.forPrecedingRead(quorum, null)
                                .with(ExtraQuorum.expected(quorum.n(), r))
                        : rules.forPrecedingRead(quorum, r);
        attempt.readForRemovals(readQuorum);
    }

    private void write(Siblings readSelection) {
        MapWrite write =
                new MapWrite(
                        update,
                        Objects.requireNonNullElse(attempt.readSiblings(), Siblings.NONE),
                        readSelection,
                        request.context(),
                        request.options().observed().counters(),
                        shard.environment().wallMillis(),
                        quorum.maxReplicaCount(),
                        shard.clusterClock().millis(),
                        shard.clusterClock().upperBoundMillis(),
                        MapUpdate.MAX_ENTRIES,
                        request.options().attempt());
        attempt.newOperation()
                .onMismatch(_ -> attempt.catchUp())
                .start(write, write.readSiblings());
    }
}
