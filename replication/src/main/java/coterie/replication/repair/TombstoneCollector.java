package coterie.replication.repair;

import coterie.replication.quorum.replica.PrunedContextEntries;
import coterie.replication.repair.hint.HintAges;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.ExpectedVersion;
import coterie.storage.Page;
import coterie.storage.Purge;
import coterie.storage.RecordLookup;
import coterie.storage.Scan;
import coterie.storage.TombstoneScan;
import coterie.storage.version.CausalContext;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Purges tombstones once nothing can restore the deleted values. It also shortens long contexts, by
 * pruning the entries whose only purpose is to keep superseded values from returning. Contexts grow
 * because each crash of a replica adds an entry for every key that it writes afterwards.
 *
 * <p>Each replica proves independently that a purge is safe ({@link PurgeProof}). The first node of
 * the partition's preference list proposes the purge. A replica agrees only if its own proof covers
 * the tombstone, and it holds exactly the proposed version. Then all replicas purge it ({@link
 * PurgeOperation}).
 */
public final class TombstoneCollector {

    /** The maximum number of tombstones in one proposal. */
    static final int MAX_BATCH_SIZE = 32;

    /** Longer than any request can last, even if it is duplicated or delayed. */
    static final long MAX_GRACE_NANOS = 70_000_000_000L;

    private static final long MIN_INTERVAL_NANOS = 100_000_000L;
    private static final long MAX_INTERVAL_NANOS = 10_000_000_000L;
    private static final int PASSES_PER_GRACE_PERIOD = 4;
    private static final int PAGE_ENTRIES = 256;
    private static final long ENTRY_BYTES = 64;
    private static final long PAUSE_PER_RETAINED_TOMBSTONE_NANOS = 100_000_000L;
    private static final long MAX_PAUSE_NANOS = 3_600_000_000_000L;

    /**
     * The maximum number of pages of local tombstones that a replica scans to evaluate a proposal.
     */
    private static final int MAX_PAGES_PER_PROPOSAL = 4;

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
    private final NavigableSet<PartitionId> duePartitions = new TreeSet<>();
    private final Map<PartitionId, Long> pausedUntilNanos = new TreeMap<>();
    private final CounterCompactor counterCompactor;
    private boolean collecting;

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
        long minAgeMillis = shard.settings().repair().tombstoneMinAgeMillis();
        this.graceNanos =
                Math.min(MAX_GRACE_NANOS / NANOS_PER_MILLI, minAgeMillis) * NANOS_PER_MILLI;
        this.partitions = partitions;
        this.counterCompactor = new CounterCompactor(shard, this::isCoveredByPurgeProof);
        restartProofs();
    }

    private void restartProofs() {
        proofs.clear();
        duePartitions.clear();
        for (PartitionId partition : partitions) {
            if (shard.placement().readReplicas(partition).contains(shard.self())) {
                proofs.put(partition, new PurgeProof(graceNanos));
            }
        }
    }

    /** Restarts all proofs, because they hold only for the previous ring's replicas. */
    public void onRingChanged() {
        restartProofs();
        oldestHintNanosByMember
                .keySet()
                .removeIf(member -> !shard.rings().topology().hasMember(member));
    }

    /** Starts periodic collection. */
    public void start() {
        long interval =
                Math.clamp(
                        graceNanos / PASSES_PER_GRACE_PERIOD,
                        MIN_INTERVAL_NANOS,
                        MAX_INTERVAL_NANOS);
        long jitter = shard.environment().random().nextLong(interval / PASSES_PER_GRACE_PERIOD + 1);
        shard.environment()
                .schedule(
                        interval + jitter,
                        () -> {
                            runPass();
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

    private void runPass() {
        shard.publishOldestHintAge();
        if (!shard.placement().isRebalanceComplete()) {
            return;
        }
        long now = shard.environment().nanos();
        Long oldestHintCreatedNanos = oldestHintCreatedNanos(now);
        proofs.forEach((partition, proof) -> {
            boolean proven =
                    proof.advance(now, lastVerifiedSessions(partition), oldestHintCreatedNanos);
            if (proven && shard.placement().readReplicas(partition).first().equals(shard.self())) {
                counterCompactor.schedule(partition);
                if (pausedUntilNanos.getOrDefault(partition, now) - now <= 0) {
                    duePartitions.add(partition);
                }
            }
        });
        if (!collecting) {
            collecting = true;
            collectNextPartition();
        }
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

    private void collectNextPartition() {
        PartitionId partition = duePartitions.pollFirst();
        if (partition == null) {
            collecting = false;
        } else {
            scanPartition(partition, null);
        }
    }

    private void scanPartition(PartitionId partition, @Nullable Key after) {
        shard.engine()
                .scan(
                        new TombstoneScan(partition, after, PAGE_ENTRIES),
                        page -> {
                            if (page == null) {
                                collectNextPartition();
                            } else {
                                onPageScanned(partition, after, page);
                            }
                        });
    }

    private void onPageScanned(
            PartitionId partition, @Nullable Key after, Page<TombstoneScan.Entry, Key> page) {
        Key resume = page.resumeAfter();
        Runnable onDone =
                resume == null
                        ? this::collectNextPartition
                        : () -> scanPartition(partition, resume);
        List<Candidate> candidates = new ArrayList<>();
        Key previousKey = after;
        for (TombstoneScan.Entry entry : page.entries()) {
            if (canPurge(partition, entry)) {
                candidates.add(new Candidate(entry, previousKey));
            }
            previousKey = entry.key();
        }
        postponeNextScan(partition, page.entries().stream().filter(this::isRetainedByFeed).count());
        long waitNanos = shard.budget().spend(page.entries().size() * ENTRY_BYTES);
        shard.environment()
                .schedule(
                        waitNanos,
                        () ->
                                readCandidates(
                                        candidates,
                                        purgeables -> propose(partition, purgeables, onDone)));
    }

    CounterCompactor counterCompactor() {
        return counterCompactor;
    }

    /**
     * Until a tombstone is flushed, the tables still hold its value, which a lost log would
     * uncover.
     */
    private boolean isCoveredByPurgeProof(PartitionId partition, long commit) {
        PurgeProof proof = proofs.get(partition);
        return proof != null
                && shard.placement().isRebalanceComplete()
                && proof.covers(commit)
                && shard.engine().ensureFlushed(commit);
    }

    private boolean canPurge(PartitionId partition, TombstoneScan.Entry entry) {
        long age = shard.environment().wallMillis() - entry.storedAtMillis();
        return isCoveredByPurgeProof(partition, entry.commit())
                && !isRetainedByFeed(entry)
                && age >= shard.settings().repair().tombstoneMinAgeMillis();
    }

    private boolean isRetainedByFeed(TombstoneScan.Entry entry) {
        long retentionMillis =
                entry.prunableEntries().isEmpty() ? shard.feedRetentionMillis(entry.key()) : 0;
        return retentionMillis > 0
                && shard.environment().wallMillis() - entry.storedAtMillis() < retentionMillis;
    }

    /**
     * Delays the partition's next scan. Tombstones that a change feed retains would otherwise be
     * scanned every few minutes, for days.
     */
    private void postponeNextScan(PartitionId partition, long retained) {
        if (retained > 0) {
            long now = shard.environment().nanos();
            long remainingPauseNanos =
                    Math.max(0, pausedUntilNanos.getOrDefault(partition, now) - now);
            pausedUntilNanos.put(
                    partition,
                    now
                            + Math.min(
                                    MAX_PAUSE_NANOS,
                                    remainingPauseNanos
                                            + retained * PAUSE_PER_RETAINED_TOMBSTONE_NANOS));
        }
    }

    /** An entry of the tombstone scan that is eligible for purging, and the key before it. */
    private record Candidate(TombstoneScan.Entry entry, @Nullable Key previousKey) {}

    /** The purgeable part of a stored record. */
    private record Purgeable(Purge purge, int replicaCount, @Nullable Key previousKey) {}

    /**
     * Reads the candidates' records, and reports those that are still purgeable, in the same order.
     */
    private void readCandidates(List<Candidate> candidates, Consumer<List<Purgeable>> listener) {
        @Nullable Purgeable[] purgeables = new Purgeable[candidates.size()];
        int[] outstanding = {candidates.size()};
        if (candidates.isEmpty()) {
            listener.accept(List.of());
        }
        for (int i = 0; i < purgeables.length; i++) {
            int index = i;
            Candidate candidate = candidates.get(i);
            shard.engine()
                    .read(
                            candidate.entry().key(),
                            lookup -> {
                                purgeables[index] = toPurgeable(candidate, lookup);
                                if (--outstanding[0] == 0) {
                                    listener.accept(
                                            Arrays.stream(purgeables)
                                                    .filter(Objects::nonNull)
                                                    .toList());
                                }
                            });
        }
    }

    private static @Nullable Purgeable toPurgeable(Candidate candidate, RecordLookup lookup) {
        if (!(lookup instanceof RecordLookup.Found(var record)) || !record.verified()) {
            return null;
        }
        CausalContext prunableEntries =
                record.siblings()
                        .prunableEntries()
                        .commonEntries(candidate.entry().prunableEntries());
        boolean purgesEntireRecord = candidate.entry().prunableEntries().isEmpty();
        if (purgesEntireRecord ? !Purge.hasOnlyTombstones(record) : prunableEntries.isEmpty()) {
            return null;
        }
        ExpectedVersion version = ExpectedVersion.of(candidate.entry().key(), record);
        return new Purgeable(
                new Purge(version, prunableEntries),
                record.replicaCount(),
                candidate.previousKey());
    }

    private void propose(PartitionId partition, List<Purgeable> purgeables, Runnable onDone) {
        if (purgeables.isEmpty()) {
            onDone.run();
            return;
        }
        int replicaCount = purgeables.getFirst().replicaCount();
        boolean prunesContexts = purgeables.getFirst().purge().isContextPruning();
        List<Purge> batch = new ArrayList<>();
        List<Purgeable> remaining = new ArrayList<>();
        for (Purgeable purgeable : purgeables) {
            boolean fitsBatch =
                    purgeable.replicaCount() == replicaCount
                            && purgeable.purge().isContextPruning() == prunesContexts;
            if (fitsBatch && batch.size() < MAX_BATCH_SIZE) {
                batch.add(purgeable.purge());
            } else {
                remaining.add(purgeable);
            }
        }
        List<NodeId> peers = shard.placement().readReplicas(partition).followers(replicaCount);
        var proposal =
                new PurgeOperation.PurgeBatch(
                        partition, purgeables.getFirst().previousKey(), batch);
        new PurgeOperation(
                        shard, this, peers, proposal, () -> propose(partition, remaining, onDone))
                .start();
    }

    /**
     * Serves a request from the proposer. A drop is checked against the local proof again, because
     * the request may be delayed, and repair may have restored the same tombstone since.
     */
    void serve(RepairRequest.CollectTombstones request, Consumer<PeerReply> listener) {
        switch (request.phase()) {
            case AGREE ->
                    evaluateProposal(
                            request,
                            approvedPurges -> listener.accept(reply(request, approvedPurges)));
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

    private PeerReply reply(
            RepairRequest.CollectTombstones request, List<@Nullable Purge> approvedPurges) {
        BitSet agreedIndexes = new BitSet();
        List<CausalContext> prunableEntries = new ArrayList<>();
        for (int i = 0; i < approvedPurges.size(); i++) {
            Purge purge = approvedPurges.get(i);
            agreedIndexes.set(i, purge != null);
            prunableEntries.add(purge == null ? CausalContext.EMPTY : purge.prunableEntries());
        }
        return new RepairReply.Collected(
                request.id(), shard.epoch(), agreedIndexes, prunableEntries);
    }

    private void evaluateProposal(
            RepairRequest.CollectTombstones request, Consumer<List<@Nullable Purge>> listener) {
        findPurgeable(request, request.after(), new ArrayList<>(), 1, listener);
    }

    /**
     * Finds the proposed purges that the local proof covers: tombstones stored here in exactly the
     * proposed version, and context entries that are also prunable here.
     */
    private void findPurgeable(
            RepairRequest.CollectTombstones request,
            @Nullable Key after,
            List<Candidate> candidates,
            int pageCount,
            Consumer<List<@Nullable Purge>> listener) {
        PartitionId partition = request.partition();
        List<Purge> proposed = request.tombstones();
        Set<Key> proposedKeys = new TreeSet<>();
        proposed.forEach(purge -> proposedKeys.add(purge.expected().key()));
        shard.engine()
                .scan(
                        new TombstoneScan(partition, after, PAGE_ENTRIES),
                        page -> {
                            if (page == null) {
                                listener.accept(intersect(proposed, List.of()));
                                return;
                            }
                            for (TombstoneScan.Entry entry : page.entries()) {
                                if (proposedKeys.contains(entry.key())
                                        && canPurge(partition, entry)) {
                                    candidates.add(new Candidate(entry, null));
                                }
                            }
                            Key resume = page.resumeAfter();
                            boolean isScanDone =
                                    resume == null
                                            || pageCount == MAX_PAGES_PER_PROPOSAL
                                            || hasReachedLastKey(resume, proposed);
                            if (isScanDone) {
                                readCandidates(
                                        candidates,
                                        purgeables ->
                                                listener.accept(intersect(proposed, purgeables)));
                            } else {
                                findPurgeable(request, resume, candidates, pageCount + 1, listener);
                            }
                        });
    }

    private static boolean hasReachedLastKey(Key key, List<Purge> proposed) {
        return proposed.isEmpty()
                || Scan.ORDER.compare(key, proposed.getLast().expected().key()) >= 0;
    }

    /** Returns, for each proposed purge, the part that is also purgeable locally, or null. */
    private static List<@Nullable Purge> intersect(
            List<Purge> proposed, List<Purgeable> purgeables) {
        List<@Nullable Purge> approvedPurges = new ArrayList<>(proposed.size());
        for (Purge purge : proposed) {
            approvedPurges.add(
                    purgeables.stream()
                            .map(local -> intersect(purge, local.purge()))
                            .filter(Objects::nonNull)
                            .findFirst()
                            .orElse(null));
        }
        return approvedPurges;
    }

    private static @Nullable Purge intersect(Purge proposed, Purge local) {
        if (proposed.isContextPruning()
                && proposed.expected().key().equals(local.expected().key())) {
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
                approvedPurges ->
                        new LocalPurge(shard, prunedEntries, request.tombstones(), listener)
                                .start(approvedPurges));
    }
}
