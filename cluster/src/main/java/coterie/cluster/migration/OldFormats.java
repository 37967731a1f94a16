package coterie.cluster.migration;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.bucket.ReplicationFactors;
import coterie.cluster.metadata.BucketCodec;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.LeaseMetadata;
import coterie.cluster.metadata.MemberDirectories;
import coterie.cluster.metadata.MembershipCodec;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.metadata.MissedChangesCodec;
import coterie.cluster.metadata.RangeLosses;
import coterie.cluster.metadata.RangeLossesCodec;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.cluster.metadata.StrongKeyMetadataCodec;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.SortedMap;
import java.util.TreeMap;

/** The formats 1 to 11 of the cluster metadata. Each adds sections to the one before. */
final class OldFormats {
    private static final int FIRST = 1;
    private static final int WITH_ID = 2;

    /** Also adds each bucket's earlier values of n. */
    private static final int WITH_STRONG_KEYS = 3;

    private static final int WITH_CREDENTIALS = 4;

    /** Also adds each bucket's time to live and change feed. */
    private static final int WITH_LEASE = 5;

    private static final int WITH_OLDEST_CURSOR = 6;

    /** Also adds the id of each bucket's emptiness check. */
    private static final int WITH_FENCING_FLOOR = 7;

    /** Also gives buckets today's layout. */
    private static final int WITH_DIRECTORIES = 9;

    private static final int WITH_LOSSES = 10;

    private static final int WITH_MISSED_CHANGES = 11;

    private OldFormats() {}

    static boolean includes(int format) {
        return FIRST <= format && format <= WITH_MISSED_CHANGES;
    }

    /** Until version 0.3, it is the first format that can represent the state. */
    private static int formatOf(ClusterMetadata state) {
        if (state.supports(ClusterVersion.V0_3)) {
            return state.version().metadataFormat();
        }
        if (!state.credentials().isEmpty()) {
            return WITH_CREDENTIALS;
        }
        if (state.strong().hasReplicaCount()) {
            return WITH_STRONG_KEYS;
        }
        return state.id() == null ? FIRST : WITH_ID;
    }

    static byte[] encode(ClusterMetadata state) {
        Output out = new Output();
        int format = formatOf(state);
        out.u8(format);
        MembershipCodec.put(out, state.membership());
        MetadataCodec.putAddresses(out, state.addresses());
        BucketCodec.putAll(out, state.buckets(), bucket -> putBucket(out, bucket, format));
        if (format >= WITH_ID) {
            MetadataCodec.putClusterId(out, state.id());
        }
        if (format >= WITH_STRONG_KEYS) {
            StrongKeyMetadataCodec.put(out, state.strong());
        }
        if (format >= WITH_FENCING_FLOOR) {
            out.varint(state.strong().fencingFloor());
        }
        if (format >= WITH_CREDENTIALS) {
            MetadataCodec.putCredentials(out, state.credentials());
        }
        if (format >= WITH_LEASE) {
            out.u64(state.lease().durationNanos());
            out.u64(state.lease().leaderWaitNanos());
        }
        if (format >= WITH_DIRECTORIES) {
            state.directories().encode(out);
        }
        if (format >= WITH_LOSSES) {
            RangeLossesCodec.put(out, state.losses());
        }
        if (format >= WITH_MISSED_CHANGES) {
            MissedChangesCodec.put(out, state.membership().missedChanges());
        }
        return out.toBytes();
    }

    static ClusterMetadata decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        try {
            ClusterMetadata state =
                    new ClusterMetadata(
                            MembershipCodec.readMembership(in),
                            MetadataCodec.readAddresses(in),
                            BucketCodec.readAll(in, _ -> readBucket(in, format)),
                            format < WITH_ID ? null : MetadataCodec.readClusterId(in),
                            format < WITH_STRONG_KEYS
                                    ? StrongKeyMetadata.NONE
                                    : StrongKeyMetadataCodec.read(in)
                                            .withFencingFloorAtLeast(
                                                    format < WITH_FENCING_FLOOR ? 0 : in.varint()),
                            format < WITH_CREDENTIALS
                                    ? new TreeMap<>()
                                    : MetadataCodec.readCredentials(in),
                            format < WITH_LEASE
                                    ? LeaseMetadata.DEFAULT
                                    : new LeaseMetadata(in.u64(), in.u64()),
                            format < WITH_DIRECTORIES
                                    ? MemberDirectories.NONE
                                    : MemberDirectories.decode(in),
                            format < WITH_LOSSES ? RangeLosses.NONE : RangeLossesCodec.read(in),
                            ClusterVersion.ofMetadataFormat(format),
                            true);
            if (format >= WITH_MISSED_CHANGES) {
                state = state.with(state.membership().with(MissedChangesCodec.read(in)));
            }
            MetadataCodec.checkEnd(in);
            return state;
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static void putBucket(Output out, BucketProperties bucket, int format) {
        if (format >= WITH_DIRECTORIES) {
            BucketCodec.putWithState(out, bucket);
            return;
        }
        BucketCodec.put(out, bucket);
        if (format >= WITH_STRONG_KEYS) {
            BucketCodec.putEarlierN(out, bucket);
        }
        if (format >= WITH_LEASE) {
            BucketCodec.putTtlAndFeed(out, bucket);
        }
        if (format >= WITH_OLDEST_CURSOR && bucket.feedId() != 0) {
            out.varint(bucket.oldestCursorMillis());
        }
        if (format >= WITH_FENCING_FLOOR && bucket.quorumChange().isInProgress()) {
            out.u64(bucket.quorumChange().checkId());
        }
    }

    private static BucketProperties readBucket(Input in, int format) throws MalformedException {
        if (format >= WITH_DIRECTORIES) {
            return BucketCodec.readWithState(in);
        }
        BucketProperties bucket = BucketCodec.readProperties(in);
        var earlierN = new ReplicationFactors(format < WITH_STRONG_KEYS ? 0 : in.u16());
        if (format >= WITH_LEASE) {
            bucket = BucketCodec.readTtlAndFeed(in, bucket);
        }
        if (format >= WITH_OLDEST_CURSOR && bucket.feedId() != 0) {
            bucket = bucket.withOldestCursor(in.varint());
        }
        long checkId = format < WITH_FENCING_FLOOR || earlierN.isEmpty() ? 0 : in.u64();
        return bucket.withQuorumChange(changeOfN(earlierN, bucket, checkId));
    }

    /** No earlier w is stored, so it is taken to be the current one, but at most a majority. */
    static QuorumChange changeOfN(
            ReplicationFactors earlierN, BucketProperties bucket, long checkId) {
        SortedMap<Integer, ReplicaCount> earlierW = new TreeMap<>();
        for (int n : earlierN.without(bucket.n()).values()) {
            earlierW.put(n, QuorumChange.lower(ReplicaCount.Symbolic.QUORUM, bucket.w(), n));
        }
        return new QuorumChange(earlierW, checkId, false);
    }
}
