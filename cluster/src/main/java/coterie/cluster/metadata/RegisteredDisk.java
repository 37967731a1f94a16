package coterie.cluster.metadata;

import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The registered disk on which a member stores its Paxos promises. Replacing the disk loses them
 * all.
 *
 * @param id random for each disk
 * @param replacedAt the epoch that began when this disk replaced another, or null for the member's
 *     first registered disk
 * @param primarySince for each partition, the epoch in which the member became a primary of its
 *     strong keys, if that was after this disk was registered
 */
public record RegisteredDisk(
        long id, @Nullable Epoch replacedAt, SortedMap<PartitionId, Epoch> primarySince) {

    public RegisteredDisk {
        primarySince = Collections.unmodifiableSortedMap(new TreeMap<>(primarySince));
    }

    /** Creates a newly registered disk. */
    public RegisteredDisk(long id, @Nullable Epoch replacedAt) {
        this(id, replacedAt, new TreeMap<>());
    }

    /**
     * Whether a current primary of the partition has been a primary on this disk continuously since
     * the epoch. The metadata tracks this because a member that was down may have missed ring
     * changes.
     */
    public boolean hasBeenPrimarySince(PartitionId partition, long sinceEpoch) {
        Epoch becamePrimaryAt = primarySince.get(partition);
        Epoch startEpoch = becamePrimaryAt != null ? becamePrimaryAt : replacedAt;
        return startEpoch == null || startEpoch.value() <= sinceEpoch;
    }
}
