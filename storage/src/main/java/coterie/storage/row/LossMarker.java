package coterie.storage.row;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A durable note that a partition has lost records through corruption. It is stored as a pending
 * repair with a peer that does not exist, which older releases replace by a comparison with all
 * replicas. The last three are written only before cluster version 0.8.
 */
public enum LossMarker {
    /** Some records are {@linkplain RecordLookup#isLost lost}, and no replica had them. */
    KEYS("--lost-keys"),
    /** Records with unknown keys are gone, and the other replicas may still have them. */
    LOCAL_COPIES("--lost-local-copies"),
    /** Records with unknown keys are gone, and the shard had some with N = 1. */
    SINGLE_COPIES("--lost-single-copies"),
    /** Records with unknown keys are gone, and the shard cannot tell whether any had N = 1. */
    UNKNOWN_COPIES("--lost-unknown-copies"),
    /** Records with unknown keys are gone from the first replicas, whose number ends the name. */
    FIRST_COPIES("--lost-first-copies-"),
    /** Stands for any {@link #FIRST_COPIES} before cluster version 0.7, and counts for every N. */
    ALL_COPIES("--lost-all-copies"),
    /** The markers of earlier commits do not apply to the bucket whose hash ends the name. */
    EXCLUDED_BUCKET("--lost-except-");

    private final String peerName;

    LossMarker(String peerName) {
        this.peerName = peerName;
    }

    /** The row that marks the partition. */
    public PendingRepair in(PartitionId partition) {
        return in(partition, "");
    }

    private PendingRepair in(PartitionId partition, String suffix) {
        return new PendingRepair(
                partition, new NodeId(peerName + suffix), PendingRepair.Reason.LOSS_MARKER);
    }

    /** The row for a partition that has lost keys with this or a lower N. */
    public static PendingRepair upTo(int n, PartitionId partition) {
        return FIRST_COPIES.in(partition, Integer.toString(n));
    }

    public static PendingRepair excluding(String bucket, PartitionId partition) {
        return EXCLUDED_BUCKET.in(partition, Long.toHexString(hashOf(bucket)));
    }

    /** Identifies a bucket in the records of losses. */
    public static long hashOf(String bucket) {
        return UUID.nameUUIDFromBytes(bucket.getBytes(UTF_8)).getLeastSignificantBits();
    }

    /** The {@linkplain #hashOf hash} in a row of {@link #EXCLUDED_BUCKET}. */
    public static long excludedHash(PendingRepair row) {
        return Long.parseUnsignedLong(
                row.peer().value().substring(EXCLUDED_BUCKET.peerName.length()), 16);
    }

    /** Returns null for an ordinary pending repair. */
    public static @Nullable LossMarker of(PendingRepair row) {
        return row.reason() == PendingRepair.Reason.LOSS_MARKER ? ofPeer(row.peer()) : null;
    }

    /** The largest N whose keys the row declares lost, or 0. */
    public static int lostN(PendingRepair row) {
        String name = row.peer().value();
        return switch (ofPeer(row.peer())) {
            case SINGLE_COPIES -> 1;
            case FIRST_COPIES -> name.charAt(name.length() - 1) - '0';
            case ALL_COPIES -> StoredRecord.MAX_REPLICA_COUNT;
            case null, default -> 0;
        };
    }

    /** Returns null for the peer of an ordinary pending repair. */
    public static @Nullable LossMarker ofPeer(NodeId peer) {
        for (LossMarker marker : values()) {
            if (peer.value().startsWith(marker.peerName)) {
                return marker;
            }
        }
        return null;
    }

    /**
     * The rows for a partition that has just lost records whose keys are unknown.
     *
     * @param isCertain false if the shard may have had records with N = 1 although {@code
     *     hadSingleCopies} is false, for example because its log's mark is lost
     */
    public static List<PendingRepair> forUnknownKeys(
            PartitionId partition, boolean hadSingleCopies, boolean isCertain) {
        return !hadSingleCopies && isCertain
                ? List.of(LOCAL_COPIES.in(partition))
                : List.of(
                        LOCAL_COPIES.in(partition),
                        (hadSingleCopies ? SINGLE_COPIES : UNKNOWN_COPIES).in(partition));
    }
}
