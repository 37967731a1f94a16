package coterie.replication.strong;

import coterie.replication.api.Failure;
import coterie.replication.api.ListRequest;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.ShardContext;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.PartitionState.ReplicaRole;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.PartitionPage;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.replication.transport.message.PeerRequest;
import coterie.replication.transport.message.PeerRequest.ListPartitions;
import coterie.replication.transport.message.RegisterReply.Listed;
import coterie.replication.transport.message.RegisterRequest;
import coterie.replication.transport.message.RegisterRequest.ListRegisters;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.DeletedRun;
import coterie.storage.Listing;
import coterie.storage.Page;
import coterie.storage.RangeEntry;
import coterie.storage.RegisterListing;
import coterie.storage.RegisterRow;
import coterie.storage.TableScan;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the listings of strong keys on a replica.
 *
 * @param reader reads a key of this shard as a client would
 */
record StrongListings(
        ShardContext shard,
        MaintenanceListener maintenance,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> reader) {

    /** Serves one partition. */
    void serve(ListRegisters request, Consumer<PeerReply> listener) {
        PeerRequest.ListKeys keys = request.keys();
        RegisterListing listing =
                listing(
                        keys.partition(),
                        keys.bucket(),
                        keys.prefix(),
                        keys.after(),
                        keys.limit(),
                        request.withRuns());
        scan(
                request,
                listing,
                listener,
                result -> {
                    Key last = result.page().resumeAfter();
                    Pages pages = new Pages();
                    pages.add(
                            result.partitionRow(),
                            new Page<>(
                                    result.page().entries(), last == null ? null : last.bytes()));
                    pages.resolveIntents(
                            resolved -> listener.accept(reply(request, resolved.getFirst())));
                });
    }

    private PeerReply reply(ListRegisters request, PartitionPage page) {
        Reason rejection = page.rejection();
        return rejection != null
                ? new PeerReply.Refused(request.id(), shard.epoch(), rejection)
                : new Listed(
                        request.id(), request.epoch(), page.entries(), page.resumeAfter() != null);
    }

    /** Serves those of the partitions that this shard owns. */
    void serve(ListPartitions request, int shardCount, Consumer<PeerReply> listener) {
        int limit = Math.clamp(request.limit(), 1, ListRequest.MAX_LIMIT + 1);
        List<RegisterListing> listings = new ArrayList<>();
        for (ListPartitions.Start start : request.servedBy(shardCount)) {
            listings.add(
                    listing(
                            start.partition(),
                            request.bucket(),
                            request.prefix(),
                            start.after(),
                            limit,
                            true));
        }
        scan(
                request,
                new Listing.Merged.OfRegisters(listings, limit),
                listener,
                result -> {
                    Pages pages = new Pages();
                    for (int i = 0; i < listings.size(); i++) {
                        pages.add(result.partitionRows().get(i), result.keys().pages().get(i));
                    }
                    pages.resolveIntents(resolved ->
                            listener.accept(
                                    new ListPartitions.Pages(
                                            request.id(),
                                            request.epoch(),
                                            shardCount,
                                            result.keys().hasReachedLimit(),
                                            resolved)));
                });
    }

    private static RegisterListing listing(
            PartitionId partition,
            String bucket,
            byte[] prefix,
            byte @Nullable [] after,
            int limit,
            boolean withRuns) {
        return new RegisterListing(
                new Listing(
                        partition,
                        bucket,
                        prefix,
                        after,
                        Math.clamp(limit, 1, RegisterRequest.MAX_REGISTERS)),
                RegisterRequest.MAX_PAGE_BYTES,
                withRuns ? DeletedRun.UNLIMITED : DeletedRun.DISABLED,
                VotedTombstones.INSTANCE);
    }

    /** A result counts only if the replica was in the request's epoch throughout the scan. */
    private <P> void scan(
            PeerRequest<?> request,
            TableScan<P> scan,
            Consumer<PeerReply> onRejected,
            Consumer<P> onResult) {
        PeerReply rejection = StrongReplica.rejectionIfNotReady(shard, request);
        if (rejection != null) {
            onRejected.accept(rejection);
            return;
        }
        shard.engine()
                .scan(
                        scan,
                        result -> {
                            if (result != null && request.epoch().equals(shard.epoch())) {
                                onResult.accept(result);
                            } else {
                                Reason reason =
                                        result == null ? Reason.OVERLOADED : Reason.OTHER_EPOCH;
                                onRejected.accept(
                                        new PeerReply.Refused(request.id(), shard.epoch(), reason));
                            }
                        });
    }

    /** A key that a transaction is creating or deleting, and its place in the reply. */
    private record Intent(Key key, int page, List<Listed.Entry> entries, int index) {}

    /** The pages of one reply. */
    private final class Pages {
        private final StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        private final long nowMillis = shard.expiryCutoffMillis();
        private final List<PartitionPage> pages = new ArrayList<>();
        private final List<Intent> intents = new ArrayList<>();
        private int resolvedIntents;

        void add(RegisterRow partitionRow, Page<RangeEntry<RegisterRow>, byte[]> page) {
            PartitionState partition = acceptors.partitionState(partitionRow);
            if (partition == null
                    || (partition.role() == ReplicaRole.CURRENT && !partition.isComplete())) {
                pages.add(PartitionPage.rejected(Reason.NOT_READY));
            } else {
                pages.add(decode(partition, page));
            }
        }

        private PartitionPage decode(
                PartitionState partition, Page<RangeEntry<RegisterRow>, byte[]> page) {
            List<Listed.Entry> entries = new ArrayList<>(page.entries().size());
            for (RangeEntry<RegisterRow> entry : page.entries()) {
                if (!(entry instanceof RangeEntry.Stored<RegisterRow> row)) {
                    entries.add(Listed.Entry.endOfRun(entry.key().bytes()));
                    continue;
                }
                StoredRegister stored = StoredRegister.decodeIfIntact(row.value(), partition);
                if (stored == null) {
                    maintenance.scheduleRepair(entry.key());
                    return PartitionPage.rejected(Reason.STORAGE_FAILED);
                }
                Register register = stored.register();
                boolean isObsolete = !stored.isCurrentIn(partition);
                if (!isObsolete
                        && isLive(register.state())
                                != isLive(register.state().withIntentResolved(true))) {
                    intents.add(new Intent(entry.key(), pages.size(), entries, entries.size()));
                }
                entries.add(
                        new Listed.Entry(
                                entry.key().bytes(),
                                isObsolete ? Ballot.NONE : register.ballot(),
                                !isObsolete && isLive(register.state())));
            }
            return new PartitionPage(entries, page.resumeAfter(), true, null);
        }

        private boolean isLive(RegisterState state) {
            return state.isPresent() && state.expiresAtMillis() > nowMillis;
        }

        /** Reads these keys, because only the transaction record determines whether they exist. */
        void resolveIntents(Consumer<List<PartitionPage>> listener) {
            if (intents.isEmpty()) {
                listener.accept(pages);
            }
            for (Intent intent : intents) {
                reader.accept(
                        new StrongRequest(
                                intent.key(),
                                StrongRequest.Read.READ,
                                null,
                                Proposers.BACKGROUND_TIMEOUT_NANOS),
                        outcome -> {
                            onRead(intent, outcome);
                            if (++resolvedIntents == intents.size()) {
                                listener.accept(pages);
                            }
                        });
            }
        }

        private void onRead(Intent intent, StrongOutcome outcome) {
            if (outcome instanceof Failure) {
                pages.set(intent.page(), PartitionPage.rejected(Reason.NOT_READY));
            }
            Listed.Entry entry = intent.entries().get(intent.index());
            boolean isPresent = outcome instanceof StrongOutcome.Found;
            intent.entries()
                    .set(intent.index(), new Listed.Entry(entry.key(), entry.ballot(), isPresent));
        }
    }
}
