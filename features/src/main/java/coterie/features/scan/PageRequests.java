package coterie.features.scan;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ListRequest;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.CallFailure;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.storage.ShardMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Sends the requests of a listing's streams. Those for one shard of a replica share a message. */
final class PageRequests {

    /** Limits the size of a message, if the partitions continue after different keys. */
    static final int MAX_POSITION_BYTES = 128 << 10;

    /**
     * A stream's request for its next page.
     *
     * @param number identifies it among the stream's requests
     */
    record Fetch(KeyStream stream, int number, NodeId replica, ListPartitions.Start start) {
        boolean isAwaited() {
            return stream.isAwaited(number);
        }
    }

    private record ReplicaShard(NodeId replica, int index, ListPartitions.Detail detail) {}

    private final ListOperation listing;
    private final ShardContext shard;
    private final ListRequest request;
    private final ListingSource source;
    private List<Fetch> unsent = new ArrayList<>();
    private int replyCount;

    PageRequests(
            ListOperation listing, ShardContext shard, ListRequest request, ListingSource source) {
        this.listing = listing;
        this.shard = shard;
        this.request = request;
        this.source = source;
    }

    /** Holds the request until {@link #flush} or the next task, so that others can join it. */
    void add(Fetch fetch) {
        if (unsent.isEmpty()) {
            listing.runLater(this::flush);
        }
        unsent.add(fetch);
    }

    void flush() {
        List<Fetch> fetches = unsent;
        unsent = new ArrayList<>();

        Map<ReplicaShard, List<Fetch>> byShard = new LinkedHashMap<>();
        for (Fetch fetch : fetches) {
            if (fetch.stream().isExpandingRun()) {
                sendExpansion(fetch);
            } else {
                int index =
                        shard.peers().shardsOf(fetch.replica()).shardOf(fetch.start().partition());
                byShard.computeIfAbsent(
                                new ReplicaShard(fetch.replica(), index, fetch.stream().detail()),
                                _ -> new ArrayList<>())
                        .add(fetch);
            }
        }
        byShard.forEach((to, shared) -> send(to.replica(), shared));
    }

    /** Only strong keys have runs. */
    private void sendExpansion(Fetch fetch) {
        if (fetch.isAwaited()) {
            listing.send(
                    fetch.replica(),
                    id ->
                            new ListRegisters(
                                    id,
                                    shard.epoch(),
                                    request.bucket(),
                                    request.prefix(),
                                    fetch.stream().limit(),
                                    fetch.start()),
                    reply -> onPage(fetch, reply.toPage(), ++replyCount, false),
                    failure -> onFailure(fetch, failure));
        }
    }

    private void send(NodeId replica, List<Fetch> candidates) {
        List<Fetch> fetches = candidates.stream().filter(Fetch::isAwaited).toList();
        if (fetches.isEmpty()) {
            return;
        }
        if (fetches.size() > 1 && positionBytes(fetches) > MAX_POSITION_BYTES) {
            send(replica, fetches.subList(0, fetches.size() / 2));
            send(replica, fetches.subList(fetches.size() / 2, fetches.size()));
            return;
        }
        int limit = sharedLimit(fetches);
        List<ListPartitions.Start> starts = fetches.stream().map(Fetch::start).toList();
        listing.send(
                replica,
                id ->
                        new ListPartitions(
                                id,
                                shard.epoch(),
                                source.isStrong(),
                                request.bucket(),
                                request.prefix(),
                                limit,
                                starts,
                                fetches.getFirst().stream().detail()),
                reply -> onPages(replica, fetches, limit, reply),
                failure -> fetches.forEach(fetch -> onFailure(fetch, failure)));
    }

    private static int positionBytes(List<Fetch> fetches) {
        int bytes = 0;
        byte[] previous = null;
        for (Fetch fetch : fetches) {
            byte[] after = fetch.start().after();
            bytes += after == null || Arrays.equals(after, previous) ? 0 : after.length;
            previous = after;
        }
        return bytes;
    }

    private int sharedLimit(List<Fetch> fetches) {
        int limit = listing.pageLimit(fetches.size());
        for (Fetch fetch : fetches) {
            limit = Math.max(limit, fetch.stream().limit());
        }
        return limit;
    }

    private void onPages(
            NodeId replica, List<Fetch> fetches, int limit, ListPartitions.Pages reply) {
        ShardMap shards = new ShardMap(reply.shardCount());
        shard.peers().recordShards(replica, shards);
        int servingShard = shards.shardOf(fetches.getFirst().start().partition());
        int replyNumber = ++replyCount;
        Iterator<PartitionPage> pages = reply.pages().iterator();
        for (Fetch fetch : fetches) {
            if (shards.shardOf(fetch.start().partition()) != servingShard) {
                add(fetch);
                continue;
            }
            PartitionPage page =
                    pages.hasNext()
                            ? pages.next()
                            : PartitionPage.rejected(PeerReply.Reason.MISDIRECTED);
            PeerReply.Reason rejection = page.rejection();
            if (rejection == null) {
                fetch.stream().onShared(limit);
                onPage(fetch, page, replyNumber, reply.hasReachedLimit());
            } else {
                onFailure(
                        fetch,
                        new CallFailure(
                                rejection.toReplicaState(),
                                new PeerReply.Refused(reply.id(), reply.epoch(), rejection)));
            }
        }
    }

    private void onPage(Fetch fetch, PartitionPage page, int replyNumber, boolean mayPause) {
        if (!page.isVerified() && source.requiresVerifiedReplicas()) {
            onFailure(fetch, new CallFailure(ReplicaState.UNVERIFIED, null));
        } else if (fetch.isAwaited()) {
            fetch.stream().onPage(page, replyNumber, mayPause);
        }
    }

    private static void onFailure(Fetch fetch, CallFailure failure) {
        if (fetch.isAwaited()) {
            fetch.stream().onFailure(fetch.replica(), failure);
        }
    }
}
