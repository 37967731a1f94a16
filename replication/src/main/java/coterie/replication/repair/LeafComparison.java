package coterie.replication.repair;

import coterie.replication.quorum.replica.Completeness;
import coterie.replication.shard.BackgroundBudget;
import coterie.replication.shard.Operation;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.storage.ExpectedVersion;
import coterie.storage.Page;
import coterie.storage.RecordLookup;
import coterie.storage.Scan;
import coterie.storage.merkle.LeafRun;
import coterie.storage.merkle.VersionDigest;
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
final class LeafComparison extends Operation<LeafComparison.Result> {

    /** After so many differing keys it stops, to go on after they have been looked at again. */
    static final int MAX_DIFFERING = 256;

    /** After so long it stops as well: on a small budget a long stretch takes more than it may. */
    static final long LOT_NANOS = 30_000_000_000L;

    /** For a page, which the budget of the other side may hold back for a while. */
    static final long REPLY_TIMEOUT_NANOS = 8_000_000_000L;

    static final long TIMEOUT_NANOS = 600_000_000_000L;

    private final Completeness completeness;
    private final CommonRecords common;
    private final Stretch stretch;
    private final HashRange range;
    private final long startedNanos;
    private final Deque<Version> own = new ArrayDeque<>();
    private final Deque<Version> peers = new ArrayDeque<>();
    private final List<Key> differing = new ArrayList<>();
    private @Nullable Key ownAfter;
    private @Nullable Key peersAfter;
    private boolean ownEnded;
    private boolean peersEnded;
    private int fetching;
    private int fetches;
    private @Nullable Key examined;

    /**
     * The range of leaves and keys to compare.
     *
     * @param after the key after which to begin, or null for the first
     * @param upTo the key after which to end, or null for the last
     */
    record Stretch(LeafRun leaves, @Nullable Key after, @Nullable Key upTo) {}

    /** A key's version on one side; null where the record cannot be read. */
    private record Version(Key key, @Nullable VersionDigest digest) {}

    LeafComparison(
            RepairContext repair,
            CommonRecords common,
            Stretch stretch,
            Consumer<Result> listener) {
        super(repair.shard(), TIMEOUT_NANOS, listener);
        this.completeness = repair.completeness();
        this.common = common;
        this.stretch = stretch;
        this.ownAfter = stretch.after();
        this.peersAfter = stretch.after();
        this.examined = stretch.after();
        this.startedNanos = shard().environment().nanos();
        this.range = repair.treeShape().range(common.partition(), stretch.leaves());
    }

    /** The result of the comparison. */
    sealed interface Result {}

    /**
     * The lists were compared.
     *
     * @param differing the keys that differ, in the order of records
     * @param resumeAfter the last key looked at, or null if the stretch came to its end
     */
    record Compared(List<Key> differing, @Nullable Key resumeAfter) implements Result {}

    /** The comparison was aborted. */
    record Broken(RepairSession.Ending ending) implements Result {}

    void start() {
        armDeadline();
        fetch();
    }

    private void fetch() {
        boolean needsOwn = own.isEmpty() && !ownEnded;
        boolean needsPeers = peers.isEmpty() && !peersEnded;
        fetching = (needsOwn ? 1 : 0) + (needsPeers ? 1 : 0);
        int fetch = ++fetches;
        after(
                REPLY_TIMEOUT_NANOS,
                () -> {
                    if (fetch == fetches) {
                        expired();
                    }
                });
        if (needsPeers) {
            call(
                    common.peer(),
                    this::request,
                    this::answered,
                    failure -> finish(new Broken(RepairSession.Ending.of(failure))));
        }
        if (needsOwn && !hasEnded()) {
            Scan scan =
                    new Scan(
                            common.partition(),
                            range,
                            ownAfter,
                            RepairRequest.MAX_VERSIONS,
                            shard().budget().pageBytes());
            shard().engine().scan(scan, this::scanned);
        }
    }

    private RepairRequest.LeafVersions request(long id) {
        return new RepairRequest.LeafVersions(
                id,
                shard().epoch(),
                common.partition(),
                common.minCopies(),
                stretch.leaves(),
                peersAfter,
                RepairRequest.MAX_VERSIONS);
    }

    private void scanned(@Nullable Page<Scan.Entry, Key> page) {
        if (page == null) {
            finish(new Broken(RepairSession.Ending.of(PeerReply.Reason.OVERLOADED)));
        }
        if (page == null || hasEnded()) {
            return;
        }
        for (Scan.Entry entry : page.entries()) {
            Version version = versionOf(entry);
            if (version != null) {
                own.add(version);
            }
        }
        ownAfter = page.resumeAfter();
        ownEnded = ownAfter == null;
        long wait = spend(shard().budget(), page);
        if (wait > 0) {
            after(wait, this::fetched);
        } else {
            fetched();
        }
    }

    /** Pays for a page on either side, and returns how long that side holds it back. */
    static long spend(BackgroundBudget budget, Page<Scan.Entry, Key> page) {
        return budget.spendWithin(BackgroundBudget.costBytes(page), REPLY_TIMEOUT_NANOS / 2);
    }

    /** What counts of a record, or null if it is none that both are to hold. */
    private @Nullable Version versionOf(Scan.Entry entry) {
        Key key = entry.key();
        return switch (entry.held()) {
            case RecordLookup.Found found -> {
                if (found.record().copies() < common.minCopies()) {
                    yield null;
                }
                if (!found.record().verified()) {
                    completeness.verify(key);
                }
                yield new Version(key, ExpectedVersion.of(key, found.record()).digest());
            }
            case RecordLookup.Damaged _ -> new Version(key, null);
            case RecordLookup.Missing _ -> null;
        };
    }

    private void answered(RepairReply.Versions page) {
        if (!makesSense(page)) {
            finish(new Broken(RepairSession.Ending.GARBAGE));
        } else {
            for (ExpectedVersion version : page.versions()) {
                peers.add(new Version(version.key(), version.digest()));
            }
            peersAfter = page.resumeAfter();
            peersEnded = peersAfter == null;
            fetched();
        }
    }

    /** Whether the page holds keys of these leaves only, in their order, and leads on. */
    private boolean makesSense(RepairReply.Versions page) {
        Key last = peersAfter;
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
                        && (peersAfter == null || precedes(peersAfter, resumeAfter))
                        && (last == null || !precedes(resumeAfter, last)));
    }

    private static boolean precedes(Key one, Key other) {
        return Scan.ORDER.compare(one, other) < 0;
    }

    private void fetched() {
        fetching--;
        if (fetching > 0 || hasEnded()) {
            return;
        }
        while (!(own.isEmpty() && !ownEnded) && !(peers.isEmpty() && !peersEnded)) {
            Version mine = own.peek();
            Version other = peers.peek();
            if (mine == null && other == null) {
                finish(new Compared(differing, null));
                return;
            }
            Key key = least(mine, other);
            Key upTo = stretch.upTo();
            if (upTo != null && precedes(upTo, key)) {
                finish(new Compared(differing, upTo));
                return;
            }
            if (differing.size() == MAX_DIFFERING) {
                finish(new Compared(differing, examined));
                return;
            }
            examine(key, mine, other);
        }
        boolean hasMoved = !Objects.equals(examined, stretch.after());
        if (hasMoved && shard().environment().nanos() - startedNanos > LOT_NANOS) {
            finish(new Compared(differing, examined));
        } else {
            fetch();
        }
    }

    private void examine(Key key, @Nullable Version mine, @Nullable Version other) {
        VersionDigest here = null;
        VersionDigest there = null;
        if (mine != null && mine.key().equals(key)) {
            here = own.remove().digest();
        }
        if (other != null && other.key().equals(key)) {
            there = peers.remove().digest();
        }
        if (here == null || !here.equals(there)) {
            differing.add(key);
        }
        examined = key;
    }

    private static Key least(@Nullable Version one, @Nullable Version other) {
        if (one == null) {
            return Objects.requireNonNull(other).key();
        }
        return other == null || precedes(one.key(), other.key()) ? one.key() : other.key();
    }

    @Override
    protected void expired() {
        finish(new Broken(RepairSession.Ending.TIMED_OUT));
    }
}
