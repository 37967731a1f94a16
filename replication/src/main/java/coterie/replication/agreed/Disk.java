package coterie.replication.agreed;

import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The disk on which a member keeps what it has promised. Another one has forgotten all that.
 *
 * @param id drawn at random for each disk
 * @param replacedAt the epoch that began when this disk took the place of another, or null for the
 *     first one of which the log was told
 * @param arrivals the epoch in which the member became a primary of a partition's strong keys,
 *     where that was after it got this disk
 */
public record Disk(long id, @Nullable Epoch replacedAt, SortedMap<PartitionId, Epoch> arrivals) {

    public Disk {
        arrivals = Collections.unmodifiableSortedMap(new TreeMap<>(arrivals));
    }

    /** One that was just registered. */
    public Disk(long id, @Nullable Epoch replacedAt) {
        this(id, replacedAt, new TreeMap<>());
    }

    /**
     * Whether the member has been a primary of the partition on this disk ever since the epoch,
     * given that it is one now. The log says so because a member that was down cannot tell.
     */
    public boolean hasKept(PartitionId partition, long sinceEpoch) {
        Epoch arrival = arrivals.get(partition);
        Epoch began = arrival != null ? arrival : replacedAt;
        return began == null || began.value() <= sinceEpoch;
    }
}
