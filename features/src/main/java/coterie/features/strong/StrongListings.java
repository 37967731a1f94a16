package coterie.features.strong;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Register;
import coterie.cluster.register.RegisterState;
import coterie.cluster.shard.ShardContext;
import coterie.features.scan.ListPartitions;
import coterie.features.scan.ListRegisters;
import coterie.features.scan.ListRegisters.Listed;
import coterie.features.scan.PartitionPage;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.MaintenanceListener;
import coterie.features.strong.replica.StoredAcceptors;
import coterie.features.strong.replica.StoredRegister;
import coterie.features.strong.replica.StrongReplica;
import coterie.features.strong.replica.VotedTombstones;
import coterie.ring.Key;
import coterie.storage.row.RegisterRow;
import coterie.storage.scan.DeletedRun;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.RangeEntry;
import coterie.storage.scan.RegisterListing;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Serves the listings of strong keys on a replica.
 *
 * <p>Replies include deleted keys, singly or as runs. A replica that missed a delete still holds
 * the value, and only the tombstone's higher ballot shows that it is gone.
 *
 * @param reader reads a key of this shard as a client would
 */
record StrongListings(
        ShardContext shard,
        MaintenanceListener maintenance,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> reader) {

    /** Serves those of the partitions that this shard owns. */
    void serve(ListPartitions request, int shardCount, Consumer<PeerReply> listener) {
        serve(request, shardCount, DeletedRun.UNLIMITED, listener);
    }

    /** Serves one partition, without runs. */
    void serve(ListRegisters request, Consumer<PeerReply> listener) {
        ListPartitions listing =
                new ListPartitions(
                        request.id(),
                        request.epoch(),
                        true,
                        request.bucket(),
                        request.prefix(),
                        Math.min(request.limit(), ListRegisters.MAX_KEYS),
                        List.of(request.start()));
        serve(listing, 1, DeletedRun.DISABLED, reply -> listener.accept(toListed(reply)));
    }

    private PeerReply toListed(PeerReply reply) {
        if (!(reply instanceof ListPartitions.Pages pages)) {
            return reply;
        }
        PartitionPage page = pages.pages().getFirst();
        Reason rejection = page.rejection();
        return rejection != null
                ? new PeerReply.Refused(reply.id(), shard.epoch(), rejection)
                : new Listed(reply.id(), reply.epoch(), page.entries(), page.resumeAfter() != null);
    }

    private void serve(
            ListPartitions request, int shardCount, int maxRunKeys, Consumer<PeerReply> listener) {
        int limit = Math.clamp(request.limit(), 1, ListRequest.MAX_LIMIT + 1);
        List<RegisterListing> listings = new ArrayList<>();
        for (ListPartitions.Start start : request.servedBy(shardCount)) {
            listings.add(
                    new RegisterListing(
                            new Listing(
                                    start.partition(),
                                    request.bucket(),
                                    request.prefix(),
                                    start.after(),
                                    Math.min(limit, ListRegisters.MAX_KEYS)),
                            RegisterRequest.MAX_PAGE_BYTES,
                            maxRunKeys,
                            VotedTombstones.INSTANCE));
        }
        StrongReplica.scanIfReady(
                shard,
                request,
                new Listing.Merged.OfRegisters(listings, limit),
                listener,
                result -> reply(request, shardCount, result, listener));
    }

    private void reply(
            ListPartitions request,
            int shardCount,
            Listing.Merged.RegisterPages result,
            Consumer<PeerReply> listener) {
        Pages pages = new Pages();
        for (int i = 0; i < result.partitionRows().size(); i++) {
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
    }

    /** A key that a transaction is creating or deleting, and its place in the reply. */
    private record Intent(Key key, int page, List<PartitionPage.Entry> entries, int index) {}

    /** The pages of one reply. */
    private final class Pages {
        private final StoredAcceptors acceptors = StoredAcceptors.forCurrentEpoch(shard);
        private final long nowMillis = shard.expiryCutoffMillis();
        private final List<PartitionPage> pages = new ArrayList<>();
        private final List<Intent> intents = new ArrayList<>();
        private int resolvedIntents;

        void add(RegisterRow partitionRow, Page<RangeEntry<RegisterRow>, byte[]> page) {
            PartitionState partition = acceptors.partitionState(partitionRow);
            if (partition == null || !partition.canServeScans()) {
                pages.add(PartitionPage.rejected(Reason.NOT_READY));
            } else {
                pages.add(decode(partition, page));
            }
        }

        private PartitionPage decode(
                PartitionState partition, Page<RangeEntry<RegisterRow>, byte[]> page) {
            List<PartitionPage.Entry> entries = new ArrayList<>(page.entries().size());
            for (RangeEntry<RegisterRow> entry : page.entries()) {
                if (!(entry instanceof RangeEntry.Stored<RegisterRow> row)) {
                    entries.add(PartitionPage.Entry.endOfRun(entry.key().bytes()));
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
                        new PartitionPage.Entry(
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
            PartitionPage.Entry entry = intent.entries().get(intent.index());
            boolean isPresent = outcome instanceof StrongOutcome.Found;
            intent.entries()
                    .set(
                            intent.index(),
                            new PartitionPage.Entry(entry.key(), entry.ballot(), isPresent));
        }
    }
}
