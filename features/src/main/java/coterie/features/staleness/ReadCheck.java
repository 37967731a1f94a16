package coterie.features.staleness;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.shard.Operation;
import coterie.cluster.shard.PeerMonitor;
import coterie.cluster.shard.SendWindow;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Freshness;
import coterie.cluster.status.ReadCheckCount;
import coterie.replication.quorum.ReadReplies;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.Replica;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Target;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Queries all primaries and the likeliest fallbacks beside a client's read, and counts whether that
 * read was stale, and whether it would have been with a lower R. It never affects the response, and
 * repairs nothing.
 */
final class ReadCheck extends Operation<Void> {

    private final GetRequest request;
    private final QuorumSpec quorum;
    private final BucketProperties bucket;
    private final ReadCheckLog log;
    private final int percent;
    private final long startMillis;
    private final Epoch epoch;

    /**
     * The primaries' verified replies, or null, in the order in which a read would ask for them.
     * They include hints, because a primary can be the fallback of a write with a lower N, or in an
     * earlier ring.
     */
    private final Map<NodeId, @Nullable Siblings> records = new LinkedHashMap<>();

    /** The hints of the other members that may have acknowledged a write, or null while silent. */
    private final Map<NodeId, @Nullable Siblings> hints = new TreeMap<>();

    private final Set<NodeId> awaited = new TreeSet<>();

    /** The record of the first reply, which nodes with the same record need not send. */
    private @Nullable ReplicatedRecord firstRecord;

    private long recordBytes;
    private boolean holdsWindow;

    /** Judges the read, once it has responded. */
    private @Nullable Runnable judgement;

    /**
     * @param percent the probability with which this read was chosen
     */
    ReadCheck(
            ShardContext shard,
            GetRequest request,
            QuorumSpec quorum,
            BucketProperties bucket,
            ReadCheckLog log,
            int percent) {
        super(shard, PeerMonitor.UNRESPONSIVE_AFTER_NANOS, _ -> {});
        this.request = request;
        this.quorum = quorum;
        this.bucket = bucket;
        this.log = log;
        this.percent = percent;
        this.startMillis = shard.environment().wallMillis();
        this.epoch = shard.epoch();
    }

    /**
     * Sends the queries. If too many checks are in flight, it sends none, and the read is judged as
     * if all nodes were silent. Leaving such reads out would make the figures look better under
     * overload.
     */
    void start(Replica replica) {
        if (window().isFull()) {
            endWithoutResult();
            return;
        }
        window().acquire(0);
        holdsWindow = true;
        armDeadline();
        List<NodeId> primaries = shard().peers().rank(primaries());
        primaries.forEach(node -> records.put(node, null));
        possibleFallbacks(primaries).forEach(node -> hints.put(node, null));
        List<NodeId> nodes = Stream.concat(primaries.stream(), hints.keySet().stream()).toList();
        awaited.addAll(nodes);
        int n = primaries.size();
        int r = quorum.resolve(n).required();
        for (NodeId node : nodes) {
            LongFunction<ReplicaRead> read =
                    id ->
                            new ReplicaRead(
                                    id,
                                    epoch,
                                    request.key(),
                                    n,
                                    r,
                                    true,
                                    ReadReplies.digestIfLarge(request.key(), firstRecord),
                                    null);
            if (node.equals(shard().self())) {
                replica.read(read.apply(0), reply -> onReply(node, reply));
            } else if (canAsk(node)) {
                call(node, read, reply -> onReply(node, reply), _ -> stopAwaiting(node));
            } else {
                stopAwaiting(node);
            }
        }
    }

    private boolean canAsk(NodeId node) {
        return shard().isResponsive(node) && !shard().environment().isCongested(node);
    }

    /**
     * Returns the members that may have acknowledged a write as fallbacks. A write uses the first
     * fallbacks that its coordinator can reach, which are normally the first N of the list. A
     * coordinator behind a network partition may have used later ones, so this also includes the
     * members that this node has recently been unable to reach.
     */
    private List<NodeId> possibleFallbacks(List<NodeId> primaries) {
        PartitionId partition = shard().rings().partitionOf(request.key());
        List<NodeId> possible = new ArrayList<>();
        int first = primaries.size();
        for (NodeId node : shard().placement().readList(partition, 1, Quorum.Kind.SLOPPY).all()) {
            if (!node.equals(shard().self()) && !shard().isResponsive(node)) {
                log.onSilent(node);
            }
            if (!primaries.contains(node) && (log.wasSilent(node) || first-- > 0)) {
                possible.add(node);
            }
        }
        return possible;
    }

    private List<NodeId> primaries() {
        return shard().placement().readList(request.key(), quorum).primaries();
    }

    private SendWindow window() {
        return shard().activeOperations().readCheckLimiter();
    }

    private void onReply(NodeId from, ReadReply reply) {
        if (hasEnded()) {
            return;
        }
        ReplicatedRecord record = reply.matchesDigest() ? firstRecord : reply.record();
        firstRecord = firstRecord == null ? record : firstRecord;
        boolean isFallback = hints.containsKey(from);
        if (record != null
                && (isFallback || (reply.verified() && !reply.isLost() && !reply.isUndecided()))) {
            (isFallback ? hints : records).put(from, record.siblings());
            recordBytes += reply.record().siblings().heapBytes();
            reserveMemory(recordBytes);
        }
        if (hasMemoryToAwaitLateReplies()) {
            stopAwaiting(from);
        } else {
            forgetReplies();
        }
    }

    private void forgetReplies() {
        firstRecord = null;
        records.clear();
        hints.replaceAll((_, _) -> null);
        endWithoutResult();
    }

    private void stopAwaiting(NodeId node) {
        awaited.remove(node);
        if (awaited.isEmpty()) {
            endWithoutResult();
        }
    }

    @Override
    protected void onDeadline() {
        endWithoutResult();
    }

    @Override
    protected void onRingChanged() {
        endWithoutResult();
    }

    @Override
    protected void onEnded() {
        if (holdsWindow) {
            window().release(0);
        }
        if (judgement != null) {
            judgement.run();
        }
    }

    /**
     * Takes the read's outcome, with its whole merged record. A read that has failed is not
     * counted.
     */
    void onResponse(ReadOutcome outcome) {
        if (!(outcome instanceof ReadOutcome.Read read)) {
            endWithoutResult();
            return;
        }
        if (!epoch.equals(shard().epoch())) {
            // The read has restarted with other primaries.
            forgetReplies();
        }
        List<NodeId> primaries = primaries();
        if (hasEnded()) {
            judge(read, primaries);
        } else {
            judgement = () -> judge(read, primaries);
        }
    }

    private void judge(ReadOutcome.Read read, List<NodeId> primaries) {
        int n = primaries.size();
        int w = bucket.w().cappedAt(n).resolve(n);
        int r = read.receipt().required();
        FreshnessRule rule =
                new FreshnessRule(
                        w,
                        bucket.kind() == Quorum.Kind.SLOPPY,
                        bucket.conflict() == BucketProperties.Conflict.LAST_WRITE_WINS,
                        startMillis,
                        shard().expiryCutoffMillis());
        List<NodeId> unused = new ArrayList<>(primaries);
        for (Target target : read.receipt().replicas()) {
            // A sloppy read may have used a replica that has lost writes. Unless this check has a
            // verified reply from that replica, it counts as unused and silent.
            if (!quorum.isSloppy() || records.get(target.node()) != null) {
                unused.remove(target.node());
            }
        }
        // The read has seen the records of the primaries that it has used, but not their hints.
        Map<NodeId, @Nullable Siblings> hintHolders = new TreeMap<>(hints);
        primaries.forEach(node -> hintHolders.put(node, records.get(node)));
        unused.forEach(hintHolders::remove);
        Freshness freshness =
                rule.judge(
                        read.siblings(),
                        others(unused, records),
                        others(hintHolders.keySet(), hintHolders),
                        !quorum.isSloppy() && r + w > n);
        shard().recordReadCheck(request, freshness);
        String name = request.key().bucket();
        if (shard().rings().metadata().bucket(name).kind() != bucket.kind()) {
            // The bucket's counts have restarted since the read began.
            return;
        }
        log.add(new ReadCheckCount.Setting(name, n, w, r, false), freshness, percent);
        for (int trialR = 1; trialR + w <= n; trialR++) {
            if (trialR != r) {
                Freshness trial = trial(rule, trialR, n);
                // What the read has missed may be a hint, which the trial takes for a record.
                if (trial.equals(Freshness.FRESH) && !freshness.equals(Freshness.FRESH)) {
                    trial = Freshness.of(Freshness.Doubt.WEAKER_WRITE);
                }
                log.add(new ReadCheckCount.Setting(name, n, w, trialR, true), trial, percent);
            }
        }
    }

    private static FreshnessRule.Others others(
            Collection<NodeId> nodes, Map<NodeId, @Nullable Siblings> replies) {
        List<Siblings> received =
                nodes.stream().map(replies::get).filter(Objects::nonNull).toList();
        return new FreshnessRule.Others(received, nodes.size() - received.size());
    }

    /** Judges the read that would have used the first {@code r} primaries. */
    private Freshness trial(FreshnessRule rule, int r, int n) {
        List<Siblings> replies = records.values().stream().filter(Objects::nonNull).toList();
        if (replies.size() < r) {
            return Freshness.of(Freshness.Doubt.SILENT_QUORUM);
        }
        try {
            Siblings result = replies.stream().limit(r).reduce(Siblings::merge).orElseThrow();
            return rule.judge(
                    result,
                    new FreshnessRule.Others(
                            replies.subList(r, replies.size()), n - replies.size()),
                    others(hints.keySet(), hints),
                    false);
        } catch (DivergedException _) {
            return Freshness.of(Freshness.Doubt.SILENT_QUORUM);
        }
    }
}
