package coterie.ring;

import java.util.stream.IntStream;

/**
 * The mutable assignment of partitions to claimants (members that can own partitions) on which
 * {@link PartitionAssigner} works. It tracks owners, the number of partitions per owner, and the
 * crowding that an owner would cause at each position.
 *
 * <p>Two partitions are <em>crowded</em> if they have the same owner or zone and are too close
 * together. The penalty grows as they get closer, and is much higher for an owner than for a zone.
 * If there are fewer owners or zones than the spacing, the required distance is reduced to their
 * number.
 */
final class Placement {

    static final int NO_OWNER = -1;

    /**
     * The penalty for nearby partitions with the same owner, relative to the penalty for the same
     * zone.
     */
    private static final int SAME_OWNER_PENALTY_FACTOR = 16;

    private final Claimants claimants;
    private final int[] previousOwners;
    private final int[] owners;
    private final int[] counts;
    private final int ownerSpacing;
    private final int zoneSpacing;
    private int moves;

    /**
     * @param previousOwners the claimant index of each partition's owner, or {@link #NO_OWNER};
     *     moves are counted against this assignment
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

    /** Returns the number of partitions whose owner has changed. */
    int moves() {
        return moves;
    }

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
     * Applies a complete assignment, rotated around the ring so that the fewest partitions change
     * owner.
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
     * Returns the crowding penalty that the partition would have if this claimant owned it. 0 means
     * no crowding.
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

    /** Returns the partition's crowding penalty with its current owner. */
    int crowding(int partition) {
        return crowding(partition, owners[partition]);
    }

    /**
     * Returns the change in the crowding penalty if the claimant took this partition. A negative
     * value is an improvement.
     */
    int crowdingDelta(int partition, int claimant) {
        return crowding(partition, claimant) - crowding(partition);
    }

    /**
     * Returns the highest penalty that a partition can have in a ring with the best attainable
     * spacing.
     */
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
