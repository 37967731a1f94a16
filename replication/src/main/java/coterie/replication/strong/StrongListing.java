package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.Quorum;
import coterie.replication.api.QuorumSpec;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.quorum.ListingSource;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.Part;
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
import coterie.storage.CellListing;
import coterie.storage.CellScan;
import coterie.storage.Listing;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The key space of strong keys, for listings. A listing queries a majority of each set of
 * primaries. This class also serves those queries on a replica.
 *
 * <p>Replies include deleted keys. A replica that missed a delete still holds the value, and only
 * the tombstone's higher ballot shows that it is gone.
 *
 * @param reader reads a key of this shard as a client would
 */
record StrongListing(
        ShardContext shard,
        MaintenanceListener upkeep,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> reader)
        implements ListingSource<Listed> {

    @Override
    public QuorumSpec terms() {
        return new QuorumSpec(
                StrongPlacement.copies(shard), ReplicaCount.Word.QUORUM, Quorum.Kind.STRICT);
    }

    @Override
    public List<PreferenceList> lists(PartitionId partition) {
        return StrongPlacement.lists(shard, partition);
    }

    @Override
    public PeerRequest<Listed> query(PeerRequest.ListKeys keys) {
        return new ListRegisters(keys);
    }

    @Override
    public Page page(Listed reply) {
        return new Page(reply.entries(), reply.hasMore() ? reply.entries().getLast().key() : null);
    }

    /** A replica that is on its way to the epoch, or has yet to learn, may soon be there. */
    @Override
    public boolean mayPass(Reason rejection) {
        return switch (rejection) {
            case OVERLOADED, NOT_READY, OTHER_EPOCH -> true;
            case UNSUPPORTED, FULL, EXPIRED, STORAGE_FAILED, MISDIRECTED -> false;
        };
    }

    /** Answers with {@link Listed}, or rejects. */
    void answer(ListRegisters request, Consumer<PeerReply> listener) {
        PeerRequest.ListKeys keys = request.keys();
        PeerReply rejection = StrongReplica.rejection(shard, request);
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
                            new CellListing(listing, RegisterRequest.REGISTERS_BYTES),
                            page -> answer(request, page, listener));
        }
    }

    /**
     * A key that a transaction creates or deletes is read, since only the record says whether it is
     * there.
     */
    private void answer(
            ListRegisters request,
            CellListing.@Nullable Result cells,
            Consumer<PeerReply> listener) {
        SortedMap<Integer, Key> held = new TreeMap<>();
        PeerReply reply = reply(request, cells, held);
        if (held.isEmpty() || !(reply instanceof Listed listed)) {
            listener.accept(reply);
            return;
        }
        List<Listed.Entry> entries = new ArrayList<>(listed.entries());
        List<Boolean> failed = new ArrayList<>();
        held.forEach((at, key) ->
                reader.accept(
                        new StrongRequest(
                                key, StrongRequest.Read.READ, null, Proposers.BACKGROUND_NANOS),
                        outcome -> {
                            boolean isPresent = outcome instanceof StrongOutcome.Found;
                            entries.set(
                                    at,
                                    new Listed.Entry(
                                            key.bytes(), entries.get(at).ballot(), isPresent));
                            failed.add(outcome instanceof Failure);
                            if (failed.size() == held.size()) {
                                listener.accept(
                                        failed.contains(true)
                                                ? rejected(request, Reason.NOT_READY)
                                                : new Listed(
                                                        listed.id(),
                                                        listed.epoch(),
                                                        entries,
                                                        listed.hasMore()));
                            }
                        }));
    }

    private PeerReply rejected(ListRegisters request, Reason reason) {
        return new PeerReply.Refused(request.id(), shard.epoch(), reason);
    }

    /** Notes in {@code held} the places of the keys whose presence depends on an intent. */
    private PeerReply reply(
            ListRegisters request, CellListing.@Nullable Result cells, Map<Integer, Key> held) {
        if (cells == null) {
            return rejected(request, Reason.OVERLOADED);
        }
        if (!request.epoch().equals(shard.epoch())) {
            return rejected(request, Reason.OTHER_EPOCH);
        }
        PartitionState partition = CellAcceptors.now(shard).partition(cells.own());
        if (partition == null || (partition.part() == Part.MEMBER && !partition.whole())) {
            return rejected(request, Reason.NOT_READY);
        }
        List<Listed.Entry> entries = new ArrayList<>(cells.page().entries().size());
        long nowMillis = shard.readMillis();
        for (CellScan.Entry entry : cells.page().entries()) {
            RegisterCell cell = RegisterCell.ifIntact(entry.cell(), partition);
            if (cell == null) {
                upkeep.repair(entry.key());
                return rejected(request, Reason.STORAGE_FAILED);
            }
            Register register = cell.register();
            boolean isGone = !cell.isOf(partition);
            if (!isGone
                    && isLive(register.state(), nowMillis)
                            != isLive(register.state().resolved(true), nowMillis)) {
                held.put(entries.size(), entry.key());
            }
            entries.add(
                    new Listed.Entry(
                            entry.key().bytes(),
                            isGone ? Ballot.NONE : register.ballot(),
                            !isGone && isLive(register.state(), nowMillis)));
        }
        return new Listed(
                request.id(), request.epoch(), entries, cells.page().resumeAfter() != null);
    }

    private static boolean isLive(RegisterState state, long nowMillis) {
        return state.isPresent() && state.expiresAtMillis() > nowMillis;
    }
}
