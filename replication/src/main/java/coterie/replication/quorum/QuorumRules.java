package coterie.replication.quorum;

import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.ExtraQuorum;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumSpec;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.shard.ShardContext;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Adds to a request's own quorum whatever makes it overlap the bucket's other requests.
 *
 * <ol>
 *   <li>A read that decides what a write replaces overlaps the bucket's writes. If those may be
 *       sloppy, it also covers a majority of the primaries.
 *   <li>During a {@code QuorumChange}, reads also overlap the writes of the earlier settings, and
 *       writes also meet those settings, which other nodes may still use.
 * </ol>
 *
 * <p>These quorums are only {@linkplain ExtraQuorum expected}. A read that lacks one fails if its
 * settings {@linkplain #promisesOverlap promise} that it sees every acknowledged write, and is
 * partial otherwise. While the replicas change, any strict request requires both the old and the
 * new ones.
 *
 * @param memberCount the number of nodes in the request's preference list
 * @param namesN whether the client has chosen its own N, in which case its request never fails for
 *     lack of the replicas of an earlier n
 */
public record QuorumRules(BucketProperties bucket, int memberCount, boolean namesN) {

    public static QuorumRules of(
            ShardContext shard,
            BucketProperties bucket,
            Quorum.Kind kind,
            @Nullable Integer requestedN) {
        return new QuorumRules(bucket, shard.placement().listSize(kind), requestedN != null);
    }

    /**
     * Whether the read's settings promise that it sees every write with the bucket's w: only
     * primaries count, and R + W > N.
     *
     * <p>A session reads a majority for its own guarantees, even in a bucket with a low or sloppy
     * quorum. While such a bucket's settings change, that majority promises no overlap. Otherwise
     * the session's reads would fail for lack of replicas of the earlier settings.
     */
    public boolean promisesOverlap(QuorumSpec read) {
        if (read.kind() == Quorum.Kind.SESSION
                && isAffectedByChange(read)
                && !promisesOverlap(null, null, bucket.kind())) {
            return false;
        }
        Quorum own = read.resolve(memberCount);
        return !own.isSloppy() && own.required() >= bucket.w().overlap(own.n());
    }

    /**
     * Whether the read that is part of a write promises an overlap. It must also overlap the
     * write's own W, because a client that lowers W wants the write to succeed with fewer replicas.
     *
     * @param r null unless the request names one
     */
    boolean promisesOverlap(QuorumSpec write, @Nullable ReplicaCount r) {
        QuorumSpec read = ownRead(write, r);
        Quorum own = read.resolve(memberCount);
        return promisesOverlap(read)
                && own.required() + write.resolve(memberCount).required() > own.n();
    }

    /**
     * Whether a listing or a range read promises an overlap, given the options that the request
     * names. An N below the bucket's promises none, because clients name it only to learn whether
     * keys with that N may be missing.
     */
    public boolean promisesOverlap(
            @Nullable Integer n, @Nullable ReplicaCount r, Quorum.Kind kind) {
        int ownN = Objects.requireNonNullElse(n, bucket.n());
        return ownN >= Math.min(bucket.n(), memberCount)
                && promisesOverlap(
                        new QuorumSpec(
                                ownN,
                                Objects.requireNonNullElse(r, bucket.r()).cappedAt(ownN),
                                kind));
    }

    /** Returns the quorums of a read that only returns the key to a client. */
    public QuorumSpec forRead(QuorumSpec read) {
        return forRead(read, !read.isSloppy());
    }

    /**
     * Takes the strictness separately, because a range read counts only primaries even if it is not
     * strict. Its quorum alone therefore does not show whether the replicas of an earlier n are
     * required.
     */
    public QuorumSpec forRead(QuorumSpec read, boolean isStrict) {
        if (!isAffectedByChange(read)) {
            return read;
        }
        Quorum own = read.resolve(memberCount);
        // Majority reads must also overlap each other, to be monotonic.
        QuorumSpec joint =
                own.isStrictMajority() && !namesN ? read.withMajoritiesOf(bucket.earlierN()) : read;
        boolean isCurrent = own.required() >= bucket.w().overlap(own.n());
        for (var earlier : bucket.quorumChange().earlierW().entrySet()) {
            int n = earlier.getKey();
            // A read that may be stale still needs one replica that has the old keys at all.
            ExtraQuorum extra =
                    isCurrent
                            ? ExtraQuorum.overlapping(n, earlier.getValue())
                            : ExtraQuorum.expected(n, ReplicaCount.Symbolic.ONE);
            joint = joint.with(extra.requiredIf(isStrict && mayRequire(n, read)));
        }
        return joint;
    }

    /**
     * Returns the quorums of an export's read, which must find the writes that W primaries have
     * stored.
     */
    public QuorumSpec forOverlappingRead(QuorumSpec read, boolean namesR) {
        // A fallback knows nothing of the writes that only the primaries have received.
        QuorumSpec joint = forRead(read).with(ExtraQuorum.expected(read.n(), read.count()));
        if (namesR) {
            return joint;
        }
        joint = joint.with(ExtraQuorum.overlapping(read.n(), bucket.w()));
        if (isAffectedByChange(read)) {
            for (var earlier : bucket.quorumChange().earlierW().entrySet()) {
                joint = joint.with(ExtraQuorum.overlapping(earlier.getKey(), earlier.getValue()));
            }
        }
        return joint;
    }

    /**
     * Returns the quorums of a read that decides what a write replaces. If writes may be sloppy,
     * the read also expects a majority of the primaries. Overlapping W is not enough, because
     * fallbacks count towards a sloppy W, so a write with a high W may be on fewer primaries.
     */
    public QuorumSpec forReplacingRead(QuorumSpec read, boolean namesR) {
        QuorumSpec joint = forOverlappingRead(read, namesR);
        if (namesR || !(read.isSloppy() || bucket.kind() == Quorum.Kind.SLOPPY)) {
            return joint;
        }
        for (ExtraQuorum extra : joint.extras()) {
            if (extra.n() != read.n()) {
                joint =
                        joint.with(
                                ExtraQuorum.overlapping(extra.n(), ReplicaCount.Symbolic.QUORUM));
            }
        }
        return joint.with(ExtraQuorum.expected(read.n(), ReplicaCount.Symbolic.QUORUM));
    }

    /**
     * {@link #forReplacingRead} for a read that is part of a write.
     *
     * @param r null unless the request names one
     */
    QuorumSpec forPrecedingRead(QuorumSpec write, @Nullable ReplicaCount r) {
        QuorumSpec read = ownRead(write, r);
        // The node that has forwarded the write may know of a change that this one does not.
        for (ExtraQuorum extra : write.extras()) {
            read =
                    read.with(
                            write.kind() == Quorum.Kind.SESSION
                                    ? extra
                                    : ExtraQuorum.overlapping(extra.n(), extra.count()));
        }
        return forReplacingRead(read, r != null);
    }

    private QuorumSpec ownRead(QuorumSpec write, @Nullable ReplicaCount r) {
        ReplicaCount count = r != null ? r : defaultR(write);
        return new QuorumSpec(write.n(), count.cappedAt(write.n()), write.kind());
    }

    ReplicaCount defaultR(QuorumSpec write) {
        return write.kind() == Quorum.Kind.SESSION ? ReplicaCount.Symbolic.QUORUM : bucket.r();
    }

    /**
     * The R without which a listing fails. For a listing that must overlap the bucket's writes,
     * this R covers the current settings, so only missing replicas of earlier settings can make it
     * partial.
     */
    public ReplicaCount minR(ListRequest request) {
        if (request.r() != null) {
            return request.r();
        }
        if (!request.needsOverlap()) {
            return ReplicaCount.Symbolic.ONE;
        }
        int n = Math.min(bucket.n(), memberCount);
        int r = Math.max(bucket.r().cappedAt(n).resolve(n), bucket.w().overlap(n));
        if (request.kind() == Quorum.Kind.SESSION) {
            r = Math.max(r, ReplicaCount.Symbolic.QUORUM.resolve(n));
        }
        return new ReplicaCount.Exactly(Math.min(r, Objects.requireNonNullElse(request.n(), n)));
    }

    public QuorumSpec forWrite(QuorumSpec write) {
        if (!isAffectedByChange(write) || write.kind() == Quorum.Kind.SESSION) {
            return write;
        }
        Quorum own = write.resolve(memberCount);
        if (write.count().overlap(own.n()) > bucket.w().overlap(own.n())) {
            return write; // the client has asked for less than the bucket's w
        }
        QuorumSpec joint = write;
        for (var earlier : bucket.quorumChange().earlierW().entrySet()) {
            int n = earlier.getKey();
            ExtraQuorum extra = ExtraQuorum.expected(n, earlier.getValue());
            Quorum old = extra.resolve(memberCount);
            // An earlier w is required only up to a majority or the current w. Otherwise an
            // operator who lowers w from "all" during an outage would still see writes fail.
            boolean isAffordable =
                    old.required() <= Math.max(old.n() / 2 + 1, bucket.w().resolve(old.n()));
            joint =
                    joint.with(
                            extra.requiredIf(
                                    !write.isSloppy() && isAffordable && mayRequire(n, write)));
        }
        return joint;
    }

    /**
     * Whether the request must also cover the bucket's earlier settings. A request with a lower N
     * of its own need not, because its key is not stored where the bucket's settings would put it.
     */
    private boolean isAffectedByChange(QuorumSpec quorum) {
        return bucket.quorumChange().isInProgress()
                && quorum.n() >= Math.min(bucket.n(), memberCount);
    }

    /**
     * Whether the request may fail for lack of an earlier setting's quorum. It may only if n has
     * changed: operators change w to get through an outage, so a change of w alone must fail no
     * write. A session requires only majorities.
     */
    private boolean mayRequire(int earlierN, QuorumSpec quorum) {
        return !namesN && earlierN != bucket.n() && quorum.kind() != Quorum.Kind.SESSION;
    }
}
