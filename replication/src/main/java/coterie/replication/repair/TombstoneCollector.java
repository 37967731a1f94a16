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
 * Purges tombstones once nothing can restore the deleted values. It also prunes long contexts of
 * the entries that only keep superseded values from returning. Each crash of a replica adds an
 * entry to the context of every key that it writes afterwards.
 *
 * <p>Each replica proves independently that a purge is safe ({@link PurgeProof}). The first node of
 * the partition's preference list proposes the purge. Each replica agrees by its own proof, and
 * only for the exact version that it holds. Then all purge ({@link PurgeOperation}).
 */
public final class TombstoneCollector {

    /** The most tombstones that are proposed at a time. */
    static final int LOT = 32;

    /** Longer than any request lives, be it doubled or late. */
    static final long MAX_GRACE_NANOS = 70_000_000_000L;

    private static final long MIN_INTERVAL_NANOS = 100_000_000L;
    private static final long MAX_INTERVAL_NANOS = 10_000_000_000L;
    private static final int PASSES_PER_GRACE = 4;
    private static final int PAGE = 256;
    private static final long ENTRY_BYTES = 64;
    private static final long PAUSE_PER_RETAINED_NANOS = 100_000_000L;
    private static final long MAX_PAUSE_NANOS = 3_600_000_000_000L;

    /** How many pages of its own tombstones a replica reads to find those of a proposal. */
    private static final int MAX_PAGES = 4;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** 146 years: with more, sums of nanoseconds overflow. {@link HintAges#UNKNOWN} is more. */
    private static final long LONGEST_AGE_MILLIS = Long.MAX_VALUE / NANOS_PER_MILLI / 2;

    private final ShardContext shard;
    private final AntiEntropy antiEntropy;
    private final PrunedContextEntries forgotten;
    private final List<PartitionId> partitions;
    private final long graceNanos;
    private final Map<PartitionId, PurgeProof> proofs = new TreeMap<>();
    private final Map<NodeId, Long> noHintBefore = new TreeMap<>();
    private final NavigableSet<PartitionId> due = new TreeSet<>();
    private final Map<PartitionId, Long> pausedUntilNanos = new TreeMap<>();
    private final CounterFolder folder;
    private boolean collecting;

    /**
     * @param antiEntropy knows which exchanges have verified what
     * @param forgotten told of what is forgotten of contexts
     * @param partitions those of the shard
     */
    public TombstoneCollector(
            ShardContext shard,
            AntiEntropy antiEntropy,
            PrunedContextEntries forgotten,
            List<PartitionId> partitions) {
        this.shard = shard;
        this.forgotten = forgotten;
        this.antiEntropy = antiEntropy;
        long minAgeMillis = shard.settings().repair().tombstoneMinAgeMillis();
        this.graceNanos =
                Math.min(MAX_GRACE_NANOS / NANOS_PER_MILLI, minAgeMillis) * NANOS_PER_MILLI;
        this.partitions = partitions;
        this.folder = new CounterFolder(shard, this::isProven);
        beginProofs();
    }

    private void beginProofs() {
        proofs.clear();
        due.clear();
        for (PartitionId partition : partitions) {
            if (shard.holders().now(partition).contains(shard.self())) {
                proofs.put(partition, new PurgeProof(graceNanos));
            }
        }
    }

    /** The shard goes by another epoch: what was proven is not by the replicas of now. */
    public void ringChanged() {
        beginProofs();
        noHintBefore.keySet().removeIf(member -> !shard.rings().topology().hasMember(member));
    }

    /** Begins to collect. */
    public void start() {
        long interval =
                Math.clamp(graceNanos / PASSES_PER_GRACE, MIN_INTERVAL_NANOS, MAX_INTERVAL_NANOS);
        long jitter = shard.environment().random().nextLong(interval / PASSES_PER_GRACE + 1);
        shard.environment()
                .after(
                        interval + jitter,
                        () -> {
                            pass();
                            start();
                        });
    }

    /**
     * A member has answered a request of this node.
     *
     * @param askedAtNanos when it was asked, on this node's clock
     * @param ageMillis the age of its oldest hint when it answered, or less than 0 for no hint
     */
    public void heardOldestHint(NodeId member, long askedAtNanos, long ageMillis) {
        // A peer may say anything: an age that no clock can tell is as good as none.
        if (ageMillis > LONGEST_AGE_MILLIS) {
            return;
        }
        long since = askedAtNanos - Math.max(0, ageMillis) * NANOS_PER_MILLI;
        noHintBefore.merge(member, since, (one, other) -> one - other > 0 ? one : other);
    }

    private void pass() {
        shard.tellOwnOldestHint();
        if (!shard.holders().areSettled()) {
            return;
        }
        long now = shard.environment().nanos();
        Long hints = noHintBefore(now);
        proofs.forEach((partition, proof) -> {
            boolean proven = proof.step(now, exchanges(partition), hints);
            if (proven && shard.holders().now(partition).getFirst().equals(shard.self())) {
                folder.visit(partition);
                if (pausedUntilNanos.getOrDefault(partition, now) - now <= 0) {
                    due.add(partition);
                }
            }
        });
        if (!collecting) {
            collecting = true;
            next();
        }
    }

    /** Before when no hint of any member was first written; null while not all have spoken. */
    private @Nullable Long noHintBefore(long nowNanos) {
        long longestAgo = 0;
        for (Member member : shard.rings().reads().members()) {
            Long since = noHintBefore.get(member.id());
            if (since == null) {
                return null;
            }
            longestAgo = Math.max(longestAgo, nowNanos - since);
        }
        return nowNanos - longestAgo;
    }

    private List<RepairSession.@Nullable Result> exchanges(PartitionId partition) {
        List<RepairSession.@Nullable Result> exchanges = new ArrayList<>();
        for (NodeId replica : shard.holders().now(partition)) {
            if (!replica.equals(shard.self())) {
                exchanges.add(antiEntropy.lastVerified(new PartitionPeer(partition, replica)));
            }
        }
        return exchanges;
    }

    private void next() {
        PartitionId partition = due.pollFirst();
        if (partition == null) {
            collecting = false;
        } else {
            visit(partition, null);
        }
    }

    private void visit(PartitionId partition, @Nullable Key after) {
        shard.engine()
                .scan(
                        new TombstoneScan(partition, after, PAGE),
                        page -> {
                            if (page == null) {
                                next();
                            } else {
                                visited(partition, after, page);
                            }
                        });
    }

    private void visited(
            PartitionId partition, @Nullable Key after, Page<TombstoneScan.Entry, Key> page) {
        Key resume = page.resumeAfter();
        Runnable then = resume == null ? this::next : () -> visit(partition, resume);
        List<Ripe> ripe = new ArrayList<>();
        Key before = after;
        for (TombstoneScan.Entry entry : page.entries()) {
            if (mayGo(partition, entry)) {
                ripe.add(new Ripe(entry, before));
            }
            before = entry.key();
        }
        postpone(partition, page.entries().stream().filter(this::isRetained).count());
        long wait = shard.budget().spend(page.entries().size() * ENTRY_BYTES);
        shard.environment().after(wait, () -> read(ripe, found -> propose(partition, found, then)));
    }

    CounterFolder folder() {
        return folder;
    }

    private boolean isProven(PartitionId partition, long commit) {
        PurgeProof proof = proofs.get(partition);
        return proof != null && shard.holders().areSettled() && proof.covers(commit);
    }

    private boolean mayGo(PartitionId partition, TombstoneScan.Entry entry) {
        long age = shard.environment().wallMillis() - entry.storedAtMillis();
        return isProven(partition, entry.commit())
                && !isRetained(entry)
                && age >= shard.settings().repair().tombstoneMinAgeMillis();
    }

    private boolean isRetained(TombstoneScan.Entry entry) {
        long millis = entry.idle().isEmpty() ? shard.feedRetentionMillis(entry.key()) : 0;
        return millis > 0 && shard.environment().wallMillis() - entry.storedAtMillis() < millis;
    }

    /** Tombstones that a feed retains would otherwise be scanned every few minutes, for days. */
    private void postpone(PartitionId partition, long retained) {
        if (retained > 0) {
            long now = shard.environment().nanos();
            long before = Math.max(0, pausedUntilNanos.getOrDefault(partition, now) - now);
            pausedUntilNanos.put(
                    partition,
                    now + Math.min(MAX_PAUSE_NANOS, before + retained * PAUSE_PER_RETAINED_NANOS));
        }
    }

    /** An entry of the tombstone scan, and the key before it. */
    private record Ripe(TombstoneScan.Entry entry, @Nullable Key before) {}

    /** The purgeable part of a stored record. */
    private record Found(Purge collect, int copies, @Nullable Key before) {}

    /** Reads what is held under the keys, in their order, but for what is not to go any more. */
    private void read(List<Ripe> ripe, Consumer<List<Found>> listener) {
        @Nullable Found[] found = new Found[ripe.size()];
        int[] outstanding = {ripe.size()};
        if (ripe.isEmpty()) {
            listener.accept(List.of());
        }
        for (int i = 0; i < found.length; i++) {
            int place = i;
            Ripe one = ripe.get(i);
            shard.engine()
                    .read(
                            one.entry().key(),
                            held -> {
                                found[place] = found(one, held);
                                if (--outstanding[0] == 0) {
                                    listener.accept(
                                            Arrays.stream(found).filter(Objects::nonNull).toList());
                                }
                            });
        }
    }

    private static @Nullable Found found(Ripe ripe, RecordLookup held) {
        if (!(held instanceof RecordLookup.Found(var record)) || !record.verified()) {
            return null;
        }
        CausalContext idle = record.siblings().idle().common(ripe.entry().idle());
        boolean goesWhole = ripe.entry().idle().isEmpty();
        if (goesWhole ? !Purge.holdsTombstonesAlone(record) : idle.isEmpty()) {
            return null;
        }
        ExpectedVersion version = ExpectedVersion.of(ripe.entry().key(), record);
        return new Found(new Purge(version, idle), record.copies(), ripe.before());
    }

    private void propose(PartitionId partition, List<Found> found, Runnable then) {
        if (found.isEmpty()) {
            then.run();
            return;
        }
        int copies = found.getFirst().copies();
        boolean areOfContexts = found.getFirst().collect().isOfContext();
        List<Purge> lot = new ArrayList<>();
        List<Found> rest = new ArrayList<>();
        for (Found one : found) {
            boolean isAlike =
                    one.copies() == copies && one.collect().isOfContext() == areOfContexts;
            if (isAlike && lot.size() < LOT) {
                lot.add(one.collect());
            } else {
                rest.add(one);
            }
        }
        List<NodeId> replicas = shard.holders().now(partition);
        List<NodeId> others = replicas.subList(1, Math.min(copies, replicas.size()));
        var proposal = new PurgeOperation.Lot(partition, found.getFirst().before(), lot);
        new PurgeOperation(shard, this, others, proposal, () -> propose(partition, rest, then))
                .start();
    }

    /**
     * Answers a proposer. To drop is decided by this node's own proof once more: the request may be
     * a late one, and the tombstone have come back since, in the same version.
     */
    void asked(RepairRequest.CollectTombstones request, Consumer<PeerReply> listener) {
        switch (request.phase()) {
            case AGREE -> agree(request, agreed -> listener.accept(reply(request, agreed)));
            case DROP ->
                    drop(
                            request,
                            gone ->
                                    listener.accept(
                                            new RepairReply.Collected(
                                                    request.id(), shard.epoch(), gone, List.of())));
        }
    }

    private PeerReply reply(RepairRequest.CollectTombstones request, List<@Nullable Purge> agreed) {
        BitSet which = new BitSet();
        List<CausalContext> idle = new ArrayList<>();
        for (int i = 0; i < agreed.size(); i++) {
            Purge one = agreed.get(i);
            which.set(i, one != null);
            idle.add(one == null ? CausalContext.EMPTY : one.idle());
        }
        return new RepairReply.Collected(request.id(), shard.epoch(), which, idle);
    }

    private void agree(
            RepairRequest.CollectTombstones request, Consumer<List<@Nullable Purge>> answer) {
        find(request, request.after(), new ArrayList<>(), 1, answer);
    }

    /**
     * Finds the tombstones that are held here in just this version, and what is idle here as well
     * of the contexts, as far as the proof has come to its end for them.
     */
    private void find(
            RepairRequest.CollectTombstones request,
            @Nullable Key after,
            List<Ripe> ripe,
            int pages,
            Consumer<List<@Nullable Purge>> answer) {
        PartitionId partition = request.partition();
        List<Purge> asked = request.tombstones();
        Set<Key> wanted = new TreeSet<>();
        asked.forEach(one -> wanted.add(one.expected().key()));
        shard.engine()
                .scan(
                        new TombstoneScan(partition, after, PAGE),
                        page -> {
                            if (page == null) {
                                answer.accept(common(asked, List.of()));
                                return;
                            }
                            for (TombstoneScan.Entry entry : page.entries()) {
                                if (wanted.contains(entry.key()) && mayGo(partition, entry)) {
                                    ripe.add(new Ripe(entry, null));
                                }
                            }
                            Key resume = page.resumeAfter();
                            boolean isEnough =
                                    resume == null || pages == MAX_PAGES || isBeyond(resume, asked);
                            if (isEnough) {
                                read(ripe, found -> answer.accept(common(asked, found)));
                            } else {
                                find(request, resume, ripe, pages + 1, answer);
                            }
                        });
    }

    private static boolean isBeyond(Key key, List<Purge> asked) {
        return asked.isEmpty() || Scan.ORDER.compare(key, asked.getLast().expected().key()) >= 0;
    }

    /** For each place what of it may go here, too, or null. */
    private static List<@Nullable Purge> common(List<Purge> asked, List<Found> found) {
        List<@Nullable Purge> common = new ArrayList<>(asked.size());
        for (Purge one : asked) {
            common.add(
                    found.stream()
                            .map(held -> common(one, held.collect()))
                            .filter(Objects::nonNull)
                            .findFirst()
                            .orElse(null));
        }
        return common;
    }

    private static @Nullable Purge common(Purge asked, Purge held) {
        if (asked.isOfContext() && asked.expected().key().equals(held.expected().key())) {
            CausalContext idle = asked.idle().common(held.idle());
            return idle.isEmpty() ? null : new Purge(held.expected(), idle);
        }
        return asked.equals(held) ? held : null;
    }

    /** Forgets these here, unless they have changed or this node cannot prove that they may go. */
    void drop(RepairRequest.CollectTombstones request, Consumer<BitSet> listener) {
        agree(
                request,
                agreed ->
                        new TombstoneDrop(shard, forgotten, request.tombstones(), listener)
                                .start(agreed));
    }
}
