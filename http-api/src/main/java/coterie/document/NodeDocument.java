package coterie.document;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import coterie.cluster.status.StrongStatus;
import coterie.replication.repair.AntiEntropyStatus;
import coterie.replication.repair.ScrubStatus;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * {@code /v1/node}: the statistics of one node. In the released field names, "exchanges" are repair
 * sessions, "damaged" means corrupt, and "copies" is the replica count.
 *
 * @param operations the number of responses by method and status class
 * @param lastBackupAt null if no backup has completed
 */
public record NodeDocument(
        String id,
        String version,
        long pid,
        long uptimeSeconds,
        boolean ready,
        Storage storage,
        Map<String, Map<String, Long>> operations,
        List<HintsDocument.Target> hints,
        List<HintsDocument.Unverified> unverified,
        AntiEntropy antiEntropy,
        Strong strong,
        CorruptionDocument corruption,
        ScrubStatus scrub,
        @Nullable String lastBackupAt) {

    public record Storage(
            long keys,
            long bytes,
            long mapSize,
            long reads,
            long updates,
            long commits,
            long damagedRecords,
            long divergedUpdates,
            boolean full,
            int shards,
            long reclaimableBytes) {}

    public record AntiEntropy(
            @JsonUnwrapped AntiEntropyStatus lastRound,
            Trees trees,
            @Nullable String oldestVerifiedAt,
            long neverVerified,
            long backgroundBytesPerSecond,
            List<PeerRepair> exchanges) {}

    public record Trees(int trusted, int rebuilding) {}

    public record PeerRepair(
            int partition, String peer, @Nullable String verifiedAt, @Nullable String last) {}

    public record Strong(
            boolean inUse,
            int copies,
            long rounds,
            long secondRounds,
            long refusedBallots,
            long unknownOutcomes,
            @JsonUnwrapped StrongStatus status) {}
}
