package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.scan.ListingSource;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.ReplicaRole;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.RegisterReply.Listed;
import coterie.replication.transport.message.RegisterRequest;
import coterie.replication.transport.message.RegisterRequest.ListRegisters;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.storage.DeletedRun;
import coterie.storage.Listing;
import coterie.storage.RangeEntry;
import coterie.storage.RegisterListing;
import coterie.storage.RegisterRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Lists strong keys. The coordinator queries a majority of each set of primaries, and this class
 * also serves those queries on a replica.
 *
 * <p>Replies include deleted keys, singly or as runs. A replica that missed a delete still holds
 * the value, and only the tombstone's higher ballot shows that it is gone.
 *
 * @param reader reads a key of this shard as a client would
 */
record StrongListingSource(
        ShardContext shard,
        MaintenanceListener maintenance,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> reader)
        implements ListingSource<Listed> {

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
    public PeerRequest<Listed> pageRequest(PeerRequest.ListKeys keys, boolean withRuns) {
        return new ListRegisters(keys, withRuns);
    }

    @Override
    public Page toPage(Listed reply) {
        return new Page(
                reply.entries(), reply.hasMore() ? reply.entries().getLast().key() : null, true);
    }

    /** A replica that is switching epochs or catching up may be ready soon. */
    @Override
    public boolean isRetryable(Reason rejection) {
        return switch (rejection) {
            case OVERLOADED, NOT_READY, OTHER_EPOCH -> true;
            case UNSUPPORTED, FULL, EXPIRED, STORAGE_FAILED, MISDIRECTED, DATA_LOST -> false;
        };
    }

    /** Replies with {@link Listed} or a rejection. */
    void serve(ListRegisters request, Consumer<PeerReply> listener) {
        PeerRequest.ListKeys keys = request.keys();
        PeerReply rejection = StrongReplica.rejectionIfNotReady(shard, request);
        if (rejection != null) {
            listener.accept(rejection);
        } else {
            Listing listing =
                    new Listing(
                            keys.partition(),
                            keys.bucket(),
                            keys.prefix(),
                            keys.after(),
                            Math.clamp(keys.limit(), 1, RegisterRequest.MAX_REGISTERS));
            shard.engine()
                    .scan(
                            new RegisterListing(
                                    listing,
                                    RegisterRequest.MAX_PAGE_BYTES,
                                    request.withRuns() ? DeletedRun.UNLIMITED : DeletedRun.DISABLED,
                                    VotedTombstones.INSTANCE),
                            page -> onScanResult(request, page, listener));
        }
    }

    /**
     * Reads each key that a transaction is creating or deleting, because only the transaction
     * record determines whether the key exists.
     */
    private void onScanResult(
            ListRegisters request,
            RegisterListing.@Nullable Result scanResult,
            Consumer<PeerReply> listener) {
        SortedMap<Integer, Key> keysWithIntents = new TreeMap<>();
        PeerReply reply = buildReply(request, scanResult, keysWithIntents);
        if (keysWithIntents.isEmpty() || !(reply instanceof Listed listed)) {
            listener.accept(reply);
            return;
        }
        List<Listed.Entry> entries = new ArrayList<>(listed.entries());
        List<Boolean> readFailures = new ArrayList<>();
        keysWithIntents.forEach((index, key) ->
                reader.accept(
                        new StrongRequest(
                                key,
                                StrongRequest.Read.READ,
                                null,
                                Proposers.BACKGROUND_TIMEOUT_NANOS),
                        outcome -> {
                            boolean isPresent = outcome instanceof StrongOutcome.Found;
                            entries.set(
                                    index,
                                    new Listed.Entry(
                                            key.bytes(), entries.get(index).ballot(), isPresent));
                            readFailures.add(outcome instanceof Failure);
                            if (readFailures.size() == keysWithIntents.size()) {
                                listener.accept(
                                        readFailures.contains(true)
                                                ? reject(request, Reason.NOT_READY)
                                                : new Listed(
                                                        listed.id(),
                                                        listed.epoch(),
                                                        entries,
                                                        listed.hasMore()));
                            }
                        }));
    }

    private PeerReply reject(ListRegisters request, Reason reason) {
        return new PeerReply.Refused(request.id(), shard.epoch(), reason);
    }

    /**
     * Also adds to {@code keysWithIntents}, by index in the reply, the keys whose existence depends
     * on an intent.
     */
    private PeerReply buildReply(
            ListRegisters request,
            RegisterListing.@Nullable Result scanResult,
            Map<Integer, Key> keysWithIntents) {
        if (scanResult == null) {
            return reject(request, Reason.OVERLOADED);
        }
        if (!request.epoch().equals(shard.epoch())) {
            return reject(request, Reason.OTHER_EPOCH);
        }
        PartitionState partition =
                StoredAcceptors.forCurrentEpoch(shard).partitionState(scanResult.partitionRow());
        if (partition == null
                || (partition.role() == ReplicaRole.CURRENT && !partition.isComplete())) {
            return reject(request, Reason.NOT_READY);
        }
        List<Listed.Entry> entries = new ArrayList<>(scanResult.page().entries().size());
        long nowMillis = shard.expiryCutoffMillis();
        for (RangeEntry<RegisterRow> entry : scanResult.page().entries()) {
            if (!(entry instanceof RangeEntry.Stored<RegisterRow> row)) {
                entries.add(Listed.Entry.endOfRun(entry.key().bytes()));
                continue;
            }
            StoredRegister stored = StoredRegister.decodeIfIntact(row.value(), partition);
            if (stored == null) {
                maintenance.scheduleRepair(entry.key());
                return reject(request, Reason.STORAGE_FAILED);
            }
            Register register = stored.register();
            boolean isObsolete = !stored.isCurrentIn(partition);
            if (!isObsolete
                    && isLive(register.state(), nowMillis)
                            != isLive(register.state().withIntentResolved(true), nowMillis)) {
                keysWithIntents.put(entries.size(), entry.key());
            }
            entries.add(
                    new Listed.Entry(
                            entry.key().bytes(),
                            isObsolete ? Ballot.NONE : register.ballot(),
                            !isObsolete && isLive(register.state(), nowMillis)));
        }
        return new Listed(
                request.id(), request.epoch(), entries, scanResult.page().resumeAfter() != null);
    }

    private static boolean isLive(RegisterState state, long nowMillis) {
        return state.isPresent() && state.expiresAtMillis() > nowMillis;
    }
}
