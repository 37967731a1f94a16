package coterie.replication.repair;

import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.Operation;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.storage.merkle.LeafSpan;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.update.ExpectedVersion;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Finds the keys in which two replicas differ under a range of leaves. It reads the versions of
 * both in record order, page by page, like a merge of two sorted lists.
 */
public final class LeafComparison extends Operation<LeafComparison.Result> {

    /**
     * The comparison stops after this many differing keys, so that the caller can recheck them
     * before it resumes.
     */
    static final int MAX_DIFFERING_KEYS = 256;

    /** The limit for a peer in another region, where each batch costs several long round trips. */
    private static final int MAX_DISTANT_DIFFERING_KEYS = 1_024;

    /**
     * The comparison also stops after this time, because a long range would time out on a small
     * budget.
     */
    static final long MAX_BATCH_NANOS = 30_000_000_000L;

    /** The timeout for one page, which the peer's background budget may delay. */
    static final long REPLY_TIMEOUT_NANOS = 8_000_000_000L;

    static final long TIMEOUT_NANOS = 600_000_000_000L;

    private final CorruptRecords corruptRecords;
    private final CommonRecords commonRecords;
    private final ComparisonScope scope;
    private final HashRange range;
    private final long startedNanos;
    private final int maxDifferingKeys;
    private final Deque<Version> localVersions = new ArrayDeque<>();
    private final Deque<Version> peerVersions = new ArrayDeque<>();
    private final List<Key> differingKeys = new ArrayList<>();
    private @Nullable Key localResumeAfter;
    private @Nullable Key peerResumeAfter;
    private boolean isLocalExhausted;
    private boolean isPeerExhausted;
    private int pendingFetches;
    private int fetchCount;
    private @Nullable Key lastComparedKey;

    /**
     * The range of leaves and keys to compare.
     *
     * @param after the key after which to begin, or null for the first
     * @param upTo the key after which to end, or null for the last
     */
    record ComparisonScope(LeafSpan leaves, @Nullable Key after, @Nullable Key upTo) {
        /** Whether nothing remains after this position, where null is the end of the leaves. */
        boolean endsBy(@Nullable Key position) {
            return position == null || (upTo != null && !precedes(position, upTo));
        }
    }

    /** A key's version on one side; null where the record cannot be read. */
    private record Version(Key key, @Nullable VersionDigest digest) {}

    LeafComparison(
            RepairContext repairContext,
            CommonRecords commonRecords,
            ComparisonScope scope,
            Consumer<Result> listener) {
        super(repairContext.shard(), TIMEOUT_NANOS, listener);
        this.corruptRecords = repairContext.corruptRecords();
        this.commonRecords = commonRecords;
        this.scope = scope;
        this.maxDifferingKeys =
                shard().placement().isInOtherRegion(commonRecords.peer())
                        ? MAX_DISTANT_DIFFERING_KEYS
                        : MAX_DIFFERING_KEYS;
        this.localResumeAfter = scope.after();
        this.peerResumeAfter = scope.after();
        this.lastComparedKey = scope.after();
        this.startedNanos = shard().environment().nanos();
        this.range = repairContext.treeShape().range(commonRecords.partition(), scope.leaves());
    }

    sealed interface Result {}

    /**
     * The comparison succeeded.
     *
     * @param differingKeys the keys that differ, in storage order
     * @param resumeAfter the last key compared, or null if no keys remain in the scope
     */
    record Compared(List<Key> differingKeys, @Nullable Key resumeAfter) implements Result {}

    record Aborted(RepairSession.Outcome outcome) implements Result {}

    void start() {
        armDeadline();
        fetch();
    }

    private void fetch() {
        boolean needsLocalPage = localVersions.isEmpty() && !isLocalExhausted;
        boolean needsPeerPage = peerVersions.isEmpty() && !isPeerExhausted;
        pendingFetches = (needsLocalPage ? 1 : 0) + (needsPeerPage ? 1 : 0);
        int fetchNumber = ++fetchCount;
        schedule(
                REPLY_TIMEOUT_NANOS,
                () -> {
                    if (fetchNumber == fetchCount) {
                        onDeadline();
                    }
                });
        if (needsPeerPage) {
            call(
                    commonRecords.peer(),
                    this::request,
                    this::onPeerPage,
                    failure -> finish(new Aborted(RepairSession.Outcome.of(failure))));
        }
        if (needsLocalPage && !hasEnded()) {
            Scan scan =
                    new Scan(
                            commonRecords.partition(),
                            range,
                            localResumeAfter,
                            RepairRequest.MAX_VERSIONS,
                            shard().budget().maxScanPageBytes());
            shard().engine().scan(scan, this::onLocalPage);
        }
    }

    private RepairRequest.LeafVersions request(long id) {
        return new RepairRequest.LeafVersions(
                id,
                shard().epoch(),
                commonRecords.partition(),
                commonRecords.minReplicaCount(),
                scope.leaves(),
                peerResumeAfter,
                RepairRequest.MAX_VERSIONS);
    }

    private void onLocalPage(@Nullable Page<Scan.Entry, Key> page) {
        if (page == null) {
            finish(new Aborted(RepairSession.Outcome.of(PeerReply.Reason.OVERLOADED)));
        }
        if (page == null || hasEnded()) {
            return;
        }
        for (Scan.Entry entry : page.entries()) {
            Version version = versionOf(entry);
            if (version != null) {
                localVersions.add(version);
            }
        }
        localResumeAfter = page.resumeAfter();
        isLocalExhausted = scope.endsBy(localResumeAfter);
        long waitNanos = chargeForPage(shard().budget(), page);
        if (waitNanos > 0) {
            schedule(waitNanos, this::compareWhenFetched);
        } else {
            compareWhenFetched();
        }
    }

    /**
     * Charges a page to the budget, and returns how long to delay it, in nanoseconds. Both replicas
     * use this.
     */
    public static long chargeForPage(BackgroundBudget budget, Page<Scan.Entry, Key> page) {
        return budget.spendWithMaxWait(
                BackgroundBudget.readCostBytes(page), REPLY_TIMEOUT_NANOS / 2);
    }

    /**
     * Returns the record's version, or null if it is missing or is not among the {@link
     * CommonRecords}.
     */
    private @Nullable Version versionOf(Scan.Entry entry) {
        Key key = entry.key();
        return switch (entry.lookup()) {
            case RecordLookup.Found found -> {
                if (found.record().replicaCount() < commonRecords.minReplicaCount()) {
                    yield null;
                }
                if (found.needsRecovery()) {
                    corruptRecords.recoverRecord(key);
                }
                yield new Version(key, ExpectedVersion.of(key, found.record()).digest());
            }
            case RecordLookup.Corrupt _ -> new Version(key, null);
            case RecordLookup.Missing _ -> null;
        };
    }

    private void onPeerPage(RepairReply.Versions page) {
        if (!isValid(page)) {
            finish(new Aborted(RepairSession.Outcome.INVALID_REPLY));
        } else {
            for (ExpectedVersion version : page.versions()) {
                peerVersions.add(new Version(version.key(), version.digest()));
            }
            peerResumeAfter = page.resumeAfter();
            isPeerExhausted = scope.endsBy(peerResumeAfter);
            compareWhenFetched();
        }
    }

    /** Whether the page's keys are in range and in order, and its resume key makes progress. */
    private boolean isValid(RepairReply.Versions page) {
        Key last = peerResumeAfter;
        for (ExpectedVersion version : page.versions()) {
            Key key = version.key();
            if (!range.contains(key.hash()) || (last != null && !precedes(last, key))) {
                return false;
            }
            last = key;
        }
        Key resumeAfter = page.resumeAfter();
        return resumeAfter == null
                || (range.contains(resumeAfter.hash())
                        && (peerResumeAfter == null || precedes(peerResumeAfter, resumeAfter))
                        && (last == null || !precedes(resumeAfter, last)));
    }

    private static boolean precedes(Key first, Key second) {
        return Scan.ORDER.compare(first, second) < 0;
    }

    private void compareWhenFetched() {
        pendingFetches--;
        if (pendingFetches > 0 || hasEnded()) {
            return;
        }
        while (!(localVersions.isEmpty() && !isLocalExhausted)
                && !(peerVersions.isEmpty() && !isPeerExhausted)) {
            Version local = localVersions.peek();
            Version remote = peerVersions.peek();
            if (local == null && remote == null) {
                finish(new Compared(differingKeys, null));
                return;
            }
            Key key = smallerKey(local, remote);
            Key upTo = scope.upTo();
            if (upTo != null && precedes(upTo, key)) {
                finish(new Compared(differingKeys, upTo));
                return;
            }
            if (differingKeys.size() == maxDifferingKeys) {
                finish(new Compared(differingKeys, lastComparedKey));
                return;
            }
            compareKey(key, local, remote);
        }
        boolean hasProgressed = !Objects.equals(lastComparedKey, scope.after());
        if (hasProgressed && shard().environment().nanos() - startedNanos > MAX_BATCH_NANOS) {
            finish(new Compared(differingKeys, lastComparedKey));
        } else {
            fetch();
        }
    }

    private void compareKey(Key key, @Nullable Version local, @Nullable Version remote) {
        VersionDigest localDigest = null;
        VersionDigest remoteDigest = null;
        if (local != null && local.key().equals(key)) {
            localDigest = localVersions.remove().digest();
        }
        if (remote != null && remote.key().equals(key)) {
            remoteDigest = peerVersions.remove().digest();
        }
        if (localDigest == null || !localDigest.equals(remoteDigest)) {
            differingKeys.add(key);
        }
        lastComparedKey = key;
    }

    private static Key smallerKey(@Nullable Version first, @Nullable Version second) {
        if (first == null) {
            return Objects.requireNonNull(second).key();
        }
        return second == null || precedes(first.key(), second.key()) ? first.key() : second.key();
    }

    @Override
    protected void onDeadline() {
        finish(new Aborted(RepairSession.Outcome.TIMED_OUT));
    }
}
