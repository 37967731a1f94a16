package coterie.replication.purge;

import coterie.cluster.message.PeerReply;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.shard.ShardContext;
import coterie.replication.hint.HintAges;
import coterie.replication.repair.AntiEntropy;
import coterie.replication.repair.PartitionPeer;
import coterie.replication.repair.RepairReply;
import coterie.replication.repair.RepairRequest;
import coterie.replication.repair.RepairSession;
import coterie.replication.replica.PrunedContextEntries;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.scan.PurgeLookup;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.Purge;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Purges tombstones once nothing can restore the deleted values. It also shortens long contexts, by
 * pruning the entries whose only purpose is to keep superseded values from returning. Contexts grow
 * because each crash of a replica adds an entry for every key that it writes afterwards.
 *
 * <p>Each replica proves independently that a purge is safe ({@link PurgeProof}). The first node of
 * the partition's preference list proposes the purge, in a {@link PurgePass}. A replica agrees only
 * if its own proof covers the tombstone, and it holds exactly the proposed version. Then all
 * replicas purge it ({@link PurgeOperation}).
 */
public final class TombstoneCollector {

    /** Longer than any request can last, even if it is duplicated or delayed. */
    static final long MAX_GRACE_NANOS = 70_000_000_000L;

    private static final long MIN_INTERVAL_NANOS = 100_000_000L;
    private static final long MAX_INTERVAL_NANOS = 10_000_000_000L;
    private static final int REVIEWS_PER_GRACE_PERIOD = 4;

    /**
     * While no new proof completes, for example because a member is down, a pass still runs after
     * this many grace periods, to find out how old the backlog is.
     */
    private static final int GRACE_PERIODS_PER_SURVEY = 16;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** 146 years, above which sums of nanoseconds overflow. {@link HintAges#UNKNOWN} exceeds it. */
    private static final long MAX_HINT_AGE_MILLIS = Long.MAX_VALUE / NANOS_PER_MILLI / 2;

    private final ShardContext shard;
    private final AntiEntropy antiEntropy;
    private final PrunedContextEntries prunedEntries;
    private final List<PartitionId> partitions;
    private final long graceNanos;
    private final Map<PartitionId, PurgeProof> proofs = new TreeMap<>();
    private final Map<NodeId, Long> oldestHintNanosByMember = new TreeMap<>();
    private final PurgeScheduler scheduler;
    private final CounterCompactor counterCompactor;
    private long lastSurveyNanos;

    /**
     * @param antiEntropy supplies the repair sessions on which the proofs rely
     * @param prunedEntries records the context entries that are pruned
     */
    public TombstoneCollector(
            ShardContext shard,
            AntiEntropy antiEntropy,
            PrunedContextEntries prunedEntries,
            List<PartitionId> partitions) {
        this.shard = shard;
        this.prunedEntries = prunedEntries;
        this.antiEntropy = antiEntropy;
        this.graceNanos = graceMillis(shard.settings().repair()) * NANOS_PER_MILLI;
        this.partitions = partitions;
        this.scheduler = new PurgeScheduler(shard, this);
        this.lastSurveyNanos = shard.environment().nanos();
        this.counterCompactor = new CounterCompactor(shard, this::isCoveredByPurgeProof);
        restartProofs();
    }

    /** How long a request is assumed to last at most. */
    public static long graceMillis(RepairSettings settings) {
        return Math.min(MAX_GRACE_NANOS / NANOS_PER_MILLI, settings.tombstoneMinAgeMillis());
    }

    private void restartProofs() {
        proofs.clear();
        for (PartitionId partition : partitions) {
            if (shard.placement().readReplicas(partition).contains(shard.self())) {
                proofs.put(partition, new PurgeProof(graceNanos));
            }
        }
    }

    /** Restarts all proofs, because they hold only for the previous ring's replicas. */
    public void onRingChanged() {
        restartProofs();
        scheduler.onRingChanged();
        counterCompactor.onRingChanged();
        oldestHintNanosByMember
                .keySet()
                .removeIf(member -> !shard.rings().topology().hasMember(member));
    }

    /** Starts periodic collection. */
    public void start() {
        long interval =
                Math.clamp(
                        graceNanos / REVIEWS_PER_GRACE_PERIOD,
                        MIN_INTERVAL_NANOS,
                        MAX_INTERVAL_NANOS);
        long jitter =
                shard.environment().random().nextLong(interval / REVIEWS_PER_GRACE_PERIOD + 1);
        shard.environment()
                .schedule(
                        interval + jitter,
                        () -> {
                            review();
                            start();
                        });
    }

    /**
     * Records the age of a member's oldest hint.
     *
     * @param requestedAtNanos when this node sent the request, on its own clock
     * @param ageMillis the age at the time of the reply, or a negative number if the member has no
     *     hints
     */
    public void onOldestHintReported(NodeId member, long requestedAtNanos, long ageMillis) {
        // An unknown or implausibly large age proves nothing.
        if (ageMillis > MAX_HINT_AGE_MILLIS) {
            return;
        }
        long oldestHintNanos = requestedAtNanos - Math.max(0, ageMillis) * NANOS_PER_MILLI;
        oldestHintNanosByMember.merge(
                member,
                oldestHintNanos,
                (previous, reported) -> previous - reported > 0 ? previous : reported);
    }

    /** Whether every member has reported that it holds no hint from this time or before. */
    public boolean areAllHintsNewerThan(long nanos) {
        Long oldest = oldestHintCreatedNanos(shard.environment().nanos());
        return oldest != null && oldest - nanos > 0;
    }

    /** See {@link PurgeScheduler#overdueMillis}. */
    public long overdueMillis() {
        return scheduler.overdueMillis();
    }

    /** See {@link CounterCompactor#overdueMillis}. */
    public long overdueFoldMillis() {
        return counterCompactor.overdueMillis();
    }

    private void review() {
        shard.publishOldestHintAge();
        scheduler.review();
        long now = shard.environment().nanos();
        boolean isSurveyDue = now - lastSurveyNanos >= GRACE_PERIODS_PER_SURVEY * graceNanos;
        lastSurveyNanos = isSurveyDue ? now : lastSurveyNanos;
        boolean isSettled = shard.placement().isRebalanceComplete();
        Long oldestHintCreatedNanos = oldestHintCreatedNanos(now);
        proofs.forEach((partition, proof) -> {
            boolean isProven =
                    isSettled
                            && proof.advance(
                                    now, lastVerifiedSessions(partition), oldestHintCreatedNanos);
            if ((isProven || isSurveyDue)
                    && shard.placement().readReplicas(partition).first().equals(shard.self())) {
                scheduler.startIfWorthwhile(partition);
                counterCompactor.schedule(partition);
            }
        });
    }

    /**
     * Returns a time such that no member holds an older hint, or null until all members have
     * reported.
     */
    private @Nullable Long oldestHintCreatedNanos(long nowNanos) {
        long maxAgeNanos = 0;
        for (Member member : shard.rings().readRing().members()) {
            Long oldestHintNanos = oldestHintNanosByMember.get(member.id());
            if (oldestHintNanos == null) {
                return null;
            }
            maxAgeNanos = Math.max(maxAgeNanos, nowNanos - oldestHintNanos);
        }
        return nowNanos - maxAgeNanos;
    }

    private List<RepairSession.@Nullable Result> lastVerifiedSessions(PartitionId partition) {
        List<RepairSession.@Nullable Result> sessions = new ArrayList<>();
        for (NodeId replica : shard.placement().readReplicas(partition).nodes()) {
            if (!replica.equals(shard.self())) {
                sessions.add(
                        antiEntropy.lastVerifiedSession(new PartitionPeer(partition, replica)));
            }
        }
        return sessions;
    }

    public CounterCompactor counterCompactor() {
        return counterCompactor;
    }

    /**
     * Whether the partition's proof covers the commit, and the commit has been flushed. Until a
     * tombstone is flushed, the tables still hold the deleted value, which would reappear if the
     * commit log were lost after the other replicas had purged the tombstone.
     */
    private boolean isCoveredByPurgeProof(PartitionId partition, long commit) {
        PurgeProof proof = proofs.get(partition);
        return proof != null
                && shard.placement().isRebalanceComplete()
                && proof.covers(commit)
                && shard.engine().ensureFlushed(commit);
    }

    boolean canPurge(PartitionId partition, TombstoneScan.Entry row) {
        return dueMillis(row) <= shard.environment().wallMillis()
                && isCoveredByPurgeProof(partition, row.commit());
    }

    /**
     * The wall time at which the row is old enough to be purged. A change feed's retention delays
     * only tombstones, and not the pruning of contexts.
     */
    long dueMillis(TombstoneScan.Entry row) {
        long feedMillis =
                row.prunableEntries().isEmpty() ? shard.feedRetentionMillis(row.key()) : 0;
        long ageMillis = Math.max(feedMillis, shard.settings().repair().tombstoneMinAgeMillis());
        return row.storedAtMillis() + Math.min(ageMillis, Long.MAX_VALUE / 2);
    }

    /** Reports what the local proof covers of these keys, or null if the storage is too busy. */
    void findPurgeable(
            PartitionId partition,
            List<Key> keys,
            Consumer<@Nullable List<PurgeLookup.Entry>> listener) {
        shard.engine()
                .scan(
                        new PurgeLookup(partition, keys),
                        entries ->
                                listener.accept(
                                        entries == null
                                                ? null
                                                : entries.stream()
                                                        .filter(entry ->
                                                                canPurge(
                                                                        partition, entry.indexed()))
                                                        .toList()));
    }

    /**
     * Serves a request from the proposer. A drop is checked against the local proof again, because
     * the request may be delayed, and repair may have restored the same tombstone since.
     */
    public void serve(RepairRequest.CollectTombstones request, Consumer<PeerReply> listener) {
        switch (request.phase()) {
            case AGREE ->
                    evaluateProposal(
                            request, approvals -> listener.accept(reply(request, approvals)));
            case DROP ->
                    purgeLocally(
                            request,
                            dropped ->
                                    listener.accept(
                                            new RepairReply.Collected(
                                                    request.id(),
                                                    shard.epoch(),
                                                    dropped,
                                                    List.of())));
        }
    }

    /**
     * The part of a proposed purge that the local proof covers.
     *
     * @param storedAtMillis the purge time at which this replica stored it
     */
    record Approval(Purge purge, long storedAtMillis) {}

    private PeerReply reply(
            RepairRequest.CollectTombstones request, List<@Nullable Approval> approvals) {
        BitSet agreedIndexes = new BitSet();
        List<CausalContext> prunableEntries = new ArrayList<>();
        List<Long> storedAtMillis = new ArrayList<>();
        for (int i = 0; i < approvals.size(); i++) {
            Approval approval = approvals.get(i);
            agreedIndexes.set(i, approval != null);
            prunableEntries.add(
                    approval == null ? CausalContext.EMPTY : approval.purge.prunableEntries());
            storedAtMillis.add(approval == null ? 0 : approval.storedAtMillis);
        }
        return new RepairReply.Collected(
                request.id(), shard.epoch(), agreedIndexes, prunableEntries, storedAtMillis);
    }

    /**
     * Reports the part of each proposed purge that the local proof covers, or null: a tombstone in
     * exactly the proposed version, or the context entries that are also prunable here.
     */
    private void evaluateProposal(
            RepairRequest.CollectTombstones request, Consumer<List<@Nullable Approval>> listener) {
        List<Purge> proposed = request.tombstones();
        findPurgeable(
                request.partition(),
                proposed.stream().map(purge -> purge.expected().key()).toList(),
                entries -> {
                    Map<Key, PurgeLookup.Entry> local = new HashMap<>();
                    if (entries != null) {
                        entries.forEach(entry -> local.put(entry.indexed().key(), entry));
                    }
                    List<@Nullable Approval> approvals = new ArrayList<>(proposed.size());
                    for (Purge purge : proposed) {
                        // If the request repeats a key, only its first occurrence is approved,
                        // because one commit may change each key only once.
                        PurgeLookup.Entry own = local.remove(purge.expected().key());
                        approvals.add(own == null ? null : approve(purge, own));
                    }
                    listener.accept(approvals);
                });
    }

    private @Nullable Approval approve(Purge proposed, PurgeLookup.Entry own) {
        Purge common = intersect(proposed, own.purge());
        return common == null
                ? null
                : new Approval(common, shard.toPurgeTime(own.indexed().storedAtMillis()));
    }

    private static @Nullable Purge intersect(Purge proposed, Purge local) {
        if (proposed.isContextPruning()) {
            CausalContext prunableEntries =
                    proposed.prunableEntries().commonEntries(local.prunableEntries());
            return prunableEntries.isEmpty() ? null : new Purge(local.expected(), prunableEntries);
        }
        return proposed.equals(local) ? local : null;
    }

    /**
     * Applies the purges locally, except those whose record has changed or that the local proof
     * does not cover.
     */
    void purgeLocally(RepairRequest.CollectTombstones request, Consumer<BitSet> listener) {
        evaluateProposal(
                request,
                approvals ->
                        new LocalPurge(shard, prunedEntries, request, listener).start(approvals));
    }
}
