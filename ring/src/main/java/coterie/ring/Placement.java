package coterie.ring;

import java.util.stream.IntStream;

/**
 * The mutable assignment of partitions on which the claim algorithm works. It tracks owners, the
 * number of partitions per owner, and the crowding that an owner would cause at each position.
 *
 * <p>Two partitions are <em>crowded</em> if they have the same owner or zone and are too close
 * together. The penalty grows as they get closer, and is much higher for an owner than for a zone.
 * If there are fewer owners or zones than the spacing, the required distance is reduced to their
 * number.
 */
final class Placement {

    /** Owns a partition that nobody owns. */
    static final int NO_OWNER = -1;

    /** How many times worse two partitions of one owner are than two of one zone. */
    private static final int SAME_OWNER_PENALTY_FACTOR = 16;

    private final Claimants claimants;
    private final int[] previousOwners;
    private final int[] owners;
    private final int[] counts;
    private final int ownerSpacing;
    private final int zoneSpacing;
    private int moves;

    /**
     * @param previousOwners the owner's number, by partition, or {@link #NO_OWNER}; what differs
     *     from it counts as moved
     */
    Placement(Claimants claimants, int[] previousOwners, int spacing) {
        this.claimants = claimants;
        this.previousOwners = previousOwners;
        this.owners = previousOwners.clone();
        this.counts = new int[claimants.count()];
        this.ownerSpacing = Math.min(Math.min(spacing, previousOwners.length), claimants.count());
        this.zoneSpacing =
                Math.min(Math.min(spacing, previousOwners.length), claimants.zoneCount());
        for (int owner : owners) {
            if (owner != NO_OWNER) {
                counts[owner]++;
            }
        }
    }

    int partitions() {
        return owners.length;
    }

    int owner(int partition) {
        return owners[partition];
    }

    int[] owners() {
        return owners.clone();
    }

    int count(int claimant) {
        return counts[claimant];
    }

    int[] counts() {
        return counts.clone();
    }

    int previousOwner(int partition) {
        return previousOwners[partition];
    }

    boolean hasMoved(int partition) {
        return owners[partition] != previousOwners[partition];
    }

    /** How many partitions have another owner than before. */
    int moves() {
        return moves;
    }

    /** Gives the partition to a claimant. */
    void assign(int partition, int claimant) {
        if (owners[partition] != NO_OWNER) {
            counts[owners[partition]]--;
        }
        moves -= hasMoved(partition) ? 1 : 0;
        owners[partition] = claimant;
        moves += hasMoved(partition) ? 1 : 0;
        counts[claimant]++;
    }

    /**
     * Gives every partition to the owner that it has here, the whole turned so that the fewest have
     * moved.
     */
    void assignAllWithBestRotation(int[] newOwners) {
        int bestRotation = 0;
        int maxUnchangedCount = -1;
        for (int rotation = 0; rotation < newOwners.length; rotation++) {
            int unchangedCount = 0;
            for (int partition = 0; partition < newOwners.length; partition++) {
                unchangedCount +=
                        newOwners[(partition + rotation) % newOwners.length]
                                        == previousOwners[partition]
                                ? 1
                                : 0;
            }
            if (unchangedCount > maxUnchangedCount) {
                bestRotation = rotation;
                maxUnchangedCount = unchangedCount;
            }
        }
        for (int partition = 0; partition < newOwners.length; partition++) {
            assign(partition, newOwners[(partition + bestRotation) % newOwners.length]);
        }
    }

    /**
     * How crowded the claimant would be at this partition, 0 for not at all; as it is, for the
     * owner.
     */
    int crowding(int partition, int claimant) {
        if (claimant == NO_OWNER) {
            return 0;
        }
        int crowding = 0;
        for (int distance = 1; distance < Math.max(ownerSpacing, zoneSpacing); distance++) {
            crowding += crowding(claimant, ownerAtWrapped(partition + distance), distance);
            crowding += crowding(claimant, ownerAtWrapped(partition - distance), distance);
        }
        return crowding;
    }

    private int crowding(int claimant, int neighbour, int distance) {
        if (neighbour == NO_OWNER) {
            return 0;
        }
        int zonePenalty =
                claimants.zone(claimant) == claimants.zone(neighbour)
                        ? Math.max(0, zoneSpacing - distance)
                        : 0;
        int ownerPenalty = claimant == neighbour ? Math.max(0, ownerSpacing - distance) : 0;
        return zonePenalty + SAME_OWNER_PENALTY_FACTOR * ownerPenalty;
    }

    private int ownerAtWrapped(int partition) {
        return owners[Math.floorMod(partition, owners.length)];
    }

    /** How crowded the owner of the partition is there. */
    int crowding(int partition) {
        return crowding(partition, owners[partition]);
    }

    /**
     * How much more crowded the ring would be, or less if negative, if the claimant owned this
     * partition.
     */
    int crowdingDelta(int partition, int claimant) {
        return crowding(partition, claimant) - crowding(partition);
    }

    /** How crowded an owner may be at its partition in the best ring that these quotas allow. */
    static int unavoidableCrowding(Quotas.AttainableSpacing attainable) {
        return switch (attainable) {
            case ZONES -> 0;
            case OWNERS -> SAME_OWNER_PENALTY_FACTOR - 1;
            case NEITHER -> Integer.MAX_VALUE;
        };
    }

    /** Whether no partition is more crowded than it has to be. */
    boolean isSpaced(Quotas.AttainableSpacing attainable) {
        int unavoidable = unavoidableCrowding(attainable);
        return IntStream.range(0, owners.length)
                .noneMatch(partition -> crowding(partition) > unavoidable);
    }
}
