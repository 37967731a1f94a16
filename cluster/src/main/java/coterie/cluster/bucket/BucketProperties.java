package coterie.cluster.bucket;

import coterie.storage.row.StoredRecord;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A bucket's settings, which apply unless a request overrides them.
 *
 * @param n the number of replicas of a key, 1 to 9, capped at the number of members
 * @param r the replies that a read needs
 * @param w the acknowledgements that a write needs
 * @param kind whether fallbacks may replace primaries
 * @param conflict how concurrent values are resolved
 * @param ttlMillis the default time to live, or 0 for none; it applies to strong keys too
 * @param changesMillis the change feed's retention, which is how far a consumer may fall behind, or
 *     0 for no feed
 * @param overwrite whether a write without a context replaces what a read would return
 * @param state what the cluster has recorded about the bucket, which no client can set
 */
public record BucketProperties(
        int n,
        ReplicaCount r,
        ReplicaCount w,
        Quorum.Kind kind,
        Conflict conflict,
        long ttlMillis,
        long changesMillis,
        boolean overwrite,
        State state) {

    /**
     * The cluster's bookkeeping.
     *
     * @param feedId changes whenever all cursors become invalid; 0 for no feed
     * @param oldestCursorMillis the cluster time before which cursors had expired when the
     *     retention was last raised, or 0. Those cursors stay expired, because tombstones that they
     *     have not reached may have been purged
     */
    public record State(long feedId, long oldestCursorMillis, QuorumChange quorumChange) {
        static final State NONE = new State(0, 0, QuorumChange.NONE);
    }

    /** The shortest time to live. */
    public static final long MIN_TTL_MILLIS = 1_000;

    /** The longest time to live: 36,500 days. */
    public static final long MAX_TTL_MILLIS = 36_500 * 86_400_000L;

    /** The longest retention of a change feed: 90 days. */
    public static final long MAX_CHANGES_MILLIS = 90 * 86_400_000L;

    /** How concurrent values are resolved. The ordinals are stored: append only. */
    public enum Conflict {
        /** All concurrent values are kept until a client resolves the conflict. */
        SIBLINGS,
        /** A read returns the value with the latest timestamp, as assigned by its coordinator. */
        LAST_WRITE_WINS
    }

    /** The properties that a client can set. The ordinals are stored: append only. */
    public enum Name {
        N,
        R,
        W,
        QUORUM,
        CONFLICT,
        TTL,
        CHANGES,
        OVERWRITE
    }

    /** The properties of a bucket that was never configured. */
    public static final BucketProperties DEFAULT =
            new BucketProperties(
                    3,
                    ReplicaCount.Symbolic.QUORUM,
                    ReplicaCount.Symbolic.QUORUM,
                    Quorum.Kind.STRICT,
                    Conflict.SIBLINGS);

    /** The same before cluster version 0.10. Stored metadata logs replay with it. */
    public static final BucketProperties SLOPPY_DEFAULT = DEFAULT.withKind(Quorum.Kind.SLOPPY);

    /**
     * @throws IllegalArgumentException if n, r, w or another property is out of range
     */
    public BucketProperties {
        if (n < 1 || n > StoredRecord.MAX_REPLICA_COUNT) {
            throw new IllegalArgumentException(
                    "n " + n + " is not in 1 to " + StoredRecord.MAX_REPLICA_COUNT);
        }
        requireAtMostN("r", r, n);
        requireAtMostN("w", w, n);
        if (ttlMillis != 0 && (ttlMillis < MIN_TTL_MILLIS || ttlMillis > MAX_TTL_MILLIS)) {
            throw new IllegalArgumentException(
                    "time to live is out of range: " + ttlMillis + " ms");
        }
        if (changesMillis < 0
                || changesMillis > MAX_CHANGES_MILLIS
                || (changesMillis == 0) != (state.feedId == 0)) {
            throw new IllegalArgumentException(
                    "invalid feed retention " + changesMillis + " ms or feed id " + state.feedId);
        }
        if (kind == Quorum.Kind.SESSION) {
            throw new IllegalArgumentException("only a request can ask for a session");
        }
    }

    /** Creates properties with no earlier n, time to live or change feed. */
    public BucketProperties(
            int n, ReplicaCount r, ReplicaCount w, Quorum.Kind kind, Conflict conflict) {
        this(n, r, w, kind, conflict, 0, 0, false, State.NONE);
    }

    /** A mutable copy, so that only this class lists all components. */
    private static final class Builder {
        int n;
        ReplicaCount r;
        ReplicaCount w;
        Quorum.Kind kind;
        Conflict conflict;
        long ttlMillis;
        long changesMillis;
        boolean overwrite;
        State state;

        Builder(BucketProperties from) {
            n = from.n;
            r = from.r;
            w = from.w;
            kind = from.kind;
            conflict = from.conflict;
            ttlMillis = from.ttlMillis;
            changesMillis = from.changesMillis;
            overwrite = from.overwrite;
            state = from.state;
        }

        void copy(Name name, BucketProperties from) {
            switch (name) {
                case N -> n = from.n;
                case R -> r = from.r;
                case W -> w = from.w;
                case QUORUM -> kind = from.kind;
                case CONFLICT -> conflict = from.conflict;
                case TTL -> ttlMillis = from.ttlMillis;
                case CHANGES -> setFeed(from.changesMillis, from.feedId());
                case OVERWRITE -> overwrite = from.overwrite;
            }
        }

        void setFeed(long millis, long id) {
            changesMillis = millis;
            state = new State(millis == 0 ? 0 : id, 0, state.quorumChange);
        }

        BucketProperties build() {
            return new BucketProperties(
                    n, r, w, kind, conflict, ttlMillis, changesMillis, overwrite, state);
        }
    }

    private BucketProperties with(Consumer<Builder> change) {
        Builder builder = new Builder(this);
        change.accept(builder);
        return builder.build();
    }

    /** Returns a copy with this default time to live, where 0 means none. */
    public BucketProperties withTtl(long millis) {
        return with(copy -> copy.ttlMillis = millis);
    }

    /** Returns a copy with this change feed retention and id, where 0 ms means no feed. */
    public BucketProperties withFeed(long millis, long id) {
        return with(copy -> copy.setFeed(millis, id));
    }

    public BucketProperties withKind(Quorum.Kind newKind) {
        return with(copy -> copy.kind = newKind);
    }

    /**
     * What properties from before cluster version 0.10 become. Sloppy was the default then, so it
     * cannot be told from a choice. With R + W > N, the user expects a read to see the last write,
     * which only a strict quorum guarantees.
     */
    public BucketProperties strictIfOverlapping() {
        return kind == Quorum.Kind.SLOPPY && r.resolve(n) + w.resolve(n) > n
                ? withKind(Quorum.Kind.STRICT)
                : this;
    }

    public BucketProperties withOverwrite(boolean isOn) {
        return with(copy -> copy.overwrite = isOn);
    }

    public BucketProperties withOldestCursor(long millis) {
        return with(copy -> copy.state = new State(feedId(), millis, quorumChange()));
    }

    public BucketProperties withQuorumChange(QuorumChange change) {
        return with(copy -> copy.state = new State(feedId(), oldestCursorMillis(), change));
    }

    /**
     * Returns the settable properties, of which the named ones come from {@code values}.
     *
     * @throws IllegalArgumentException if r or w would exceed n
     */
    public BucketProperties patched(Set<Name> names, BucketProperties values) {
        return with(copy -> {
            copy.state = new State(feedId(), 0, QuorumChange.NONE);
            names.forEach(name -> copy.copy(name, values));
        });
    }

    public long feedId() {
        return state.feedId;
    }

    public long oldestCursorMillis() {
        return state.oldestCursorMillis;
    }

    public QuorumChange quorumChange() {
        return state.quorumChange;
    }

    /** The other values of n in {@link #quorumChange}. */
    public ReplicationFactors earlierN() {
        ReplicationFactors factors = ReplicationFactors.NONE;
        for (int earlier : quorumChange().earlierW().keySet()) {
            factors = earlier == n ? factors : factors.with(earlier);
        }
        return factors;
    }

    /** The timestamp of the oldest feed cursor that is still valid at the given cluster time. */
    public long oldestCursorAt(long nowMillis) {
        return Math.max(oldestCursorMillis(), nowMillis - changesMillis);
    }

    public boolean hasTtlOrFeed() {
        return ttlMillis != 0 || changesMillis != 0;
    }

    private static void requireAtMostN(String name, ReplicaCount count, int n) {
        if (count instanceof ReplicaCount.Exactly exactly
                && (exactly.value() < 1 || exactly.value() > n)) {
            throw new IllegalArgumentException(
                    name + " " + exactly.value() + " is not in 1 to " + n + ", the bucket's n");
        }
    }

    /** The fewest replicas that a key with these properties has, while n may be changing. */
    public int lowestN() {
        return quorumChange().isInProgress()
                ? Math.min(n, quorumChange().earlierW().firstKey())
                : n;
    }
}
