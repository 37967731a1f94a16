package coterie.replication.membership.metadata;

import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The registered disk on which a member stores its promises. A replacement disk has lost them all.
 *
 * @param id random for each disk
 * @param replacedAt the epoch that began when this disk replaced another, or null for the member's
 *     first registered disk
 * @param primarySince the epoch in which the member became a primary of a partition's strong keys,
 *     if that was after it got this disk
 */
public record RegisteredDisk(
        long id, @Nullable Epoch replacedAt, SortedMap<PartitionId, Epoch> primarySince) {

    public RegisteredDisk {
        primarySince = Collections.unmodifiableSortedMap(new TreeMap<>(primarySince));
    }

    /** One that was just registered. */
    public RegisteredDisk(long id, @Nullable Epoch replacedAt) {
        this(id, replacedAt, new TreeMap<>());
    }

    /**
     * Whether the member has been a primary of the partition on this disk ever since the epoch,
     * given that it is one now. The log says so because a member that was down cannot tell.
     */
    public boolean hasBeenPrimarySince(PartitionId partition, long sinceEpoch) {
        Epoch becamePrimaryAt = primarySince.get(partition);
        Epoch startEpoch = becamePrimaryAt != null ? becamePrimaryAt : replacedAt;
        return startEpoch == null || startEpoch.value() <= sinceEpoch;
    }
}
