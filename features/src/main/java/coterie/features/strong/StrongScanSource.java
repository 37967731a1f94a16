package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.PartitionState;
import coterie.cluster.shard.ShardContext;
import coterie.features.scan.ListingSource;
import coterie.features.scan.RangePage;
import coterie.features.scan.RangeRow;
import coterie.features.scan.RangeSource;
import coterie.features.scan.ReadRange;
import coterie.features.strong.register.Acceptor;
import coterie.features.strong.register.AcceptorReply;
import coterie.features.strong.register.AcceptorRequest;
import coterie.features.strong.replica.MaintenanceListener;
import coterie.features.strong.replica.StoredAcceptors;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.replica.StrongPlacement;
import coterie.features.strong.replica.StrongReplica;
import coterie.features.strong.replica.VotedTombstones;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.storage.row.RegisterRow;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RegisterListing;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The rules for listings and range reads of strong keys, which query a majority of each set of
 * primaries. It also serves range reads on a replica, while {@link StrongListings} serves listings.
 *
 * <p>In a range read, a replica reports a row's ballot as its version stamp only if it voted in
 * that ballot. Equal stamps from a quorum therefore prove that Paxos chose the state.
 */
record StrongScanSource(
        ShardContext shard,
        MaintenanceListener maintenance,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> reader)
        implements ListingSource, RangeSource {

    @Override
    public boolean isStrong() {
        return true;
    }

    @Override
    public boolean needsLease() {
        return false;
    }

    @Override
    public QuorumSpec quorum() {
        return new QuorumSpec(
                StrongPlacement.replicaCount(shard),
                ReplicaCount.Symbolic.QUORUM,
                Quorum.Kind.STRICT);
    }

    @Override
    public List<PreferenceList> preferenceLists(PartitionId partition) {
        return StrongPlacement.preferenceLists(shard, partition);
    }

    @Override
    public boolean requiresVerifiedReplicas() {
        return true;
    }

    /** A replica that is switching epochs or catching up may be ready soon. */
    @Override
    public boolean isRetryable(Reason rejection) {
        return switch (rejection) {
            case OVERLOADED, NOT_READY, OTHER_EPOCH -> true;
            case UNSUPPORTED, FULL, EXPIRED, STORAGE_FAILED, MISDIRECTED, DATA_LOST -> false;
        };
    }

    /** Strong keys need no such check, because a scan without a majority fails anyway. */
    @Override
    public boolean mustBeComplete() {
        return false;
    }

    @Override
    public boolean isAgreementSufficient(PartitionId partition) {
        return true;
    }

    @Override
    public RangeOutcome.@Nullable Entry resolveUnanimous(
            Key key, RangeRow row, QuorumReceipt quorum) {
        StrongOutcome.Found found = row.strongValue();
        if (found != null && found.content().hasExpiry()) {
            // Null forces a single-key read, which deletes an expired value so that a node with a
            // slow clock cannot return it.
            long nowMillis = shard.clusterClock().trustedMillisOrRequestGrant();
            if (nowMillis == Value.NO_TIME || found.content().isExpiredAt(nowMillis)) {
                return null;
            }
        }
        return new RangeOutcome.Entry(key, null, found);
    }

    @Override
    public void read(
            Key key,
            long timeoutNanos,
            Consumer<RangeOutcome.Entry> onEntry,
            Consumer<Failure> onFailure) {
        Consumer<StrongOutcome> listener =
                outcome -> {
                    if (outcome instanceof Failure failure) {
                        onFailure.accept(failure);
                    } else {
                        onEntry.accept(new RangeOutcome.Entry(key, null, valueOf(outcome)));
                    }
                };
        reader.accept(
                new StrongRequest(key, StrongRequest.Read.READ, null, timeoutNanos), listener);
    }

    private static StrongOutcome.@Nullable Found valueOf(StrongOutcome outcome) {
        return outcome instanceof StrongOutcome.Found found ? found : null;
    }

    /** Serves one page. */
    void serve(ReadRange request, Consumer<PeerReply> listener) {
        StrongReplica.scanIfReady(
                shard,
                request,
                request.fetch().registerScan(VotedTombstones.INSTANCE),
                listener,
                result -> listener.accept(buildReply(request, result)));
    }

    private PeerReply buildReply(ReadRange request, RegisterListing.Result scanResult) {
        StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        PartitionState partition = acceptors.partitionState(scanResult.partitionRow());
        if (partition == null) {
            maintenance.checkPartitionRow(request.fetch().keys().partition());
        }
        if (partition == null || !partition.canServeScans()) {
            return shard.rejection(request, Reason.NOT_READY);
        }
        List<RangeRow> rows = new ArrayList<>(scanResult.page().entries().size());
        boolean withValues = request.fetch().withValues();
        for (RangeEntry<RegisterRow> entry : scanResult.page().entries()) {
            rows.add(
                    RangeRow.of(
                            entry,
                            (key, row) ->
                                    toRangeRow(key, acceptors.load(partition, row), withValues)));
        }
        return new RangePage(
                request.id(), shard.epoch(), rows, scanResult.page().resumeAfter() != null, true);
    }

    private RangeRow toRangeRow(Key key, Acceptor acceptor, boolean withValues) {
        AcceptorReply.CurrentState stateReply =
                (AcceptorReply.CurrentState) acceptor.handle(AcceptorRequest.Read.READ);
        if (!stateReply.voted() && acceptor.partition().isComplete()) {
            // Otherwise the registers copied during a join would need
            // a single-key read in every range read.
            maintenance.scheduleRepair(key);
        }
        if (!stateReply.voted() || stateReply.state().intent() != null) {
            return RangeRow.requiringSingleKeyRead(key);
        }
        return new RangeRow(
                key.bytes(),
                StoredRegister.stampOf(stateReply.ballot()),
                null,
                withValues ? valueOf(StrongOutcome.of(stateReply.state())) : null);
    }
}
