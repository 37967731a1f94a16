package coterie.replication.testkit;

import coterie.replication.membership.metadata.ClusterVersion;
import java.util.SplittableRandom;

/**
 * The cluster versions of a simulated run.
 *
 * @param upgradesMidway whether the cluster moves to the latest version while clients are running
 */
public record VersionPlan(ClusterVersion initial, boolean upgradesMidway) {
    public static final VersionPlan LATEST = new VersionPlan(ClusterVersion.LATEST, false);

    /**
     * Of seven consecutive seeds, one stays at an older version, and one upgrades from one. No
     * other choice repeats after seven seeds, so all combinations occur.
     */
    public static VersionPlan of(long seed) {
        ClusterVersion[] versions = ClusterVersion.values();
        ClusterVersion older = versions[new SplittableRandom(~seed).nextInt(versions.length - 1)];
        return switch (Math.floorMod(seed, 7)) {
            case 3 -> new VersionPlan(older, true);
            case 6 -> new VersionPlan(older, false);
            default -> LATEST;
        };
    }

    /** The plan for a workload that needs the features of this version. */
    public VersionPlan atLeast(ClusterVersion oldest) {
        return initial.isAtLeast(oldest) ? this : new VersionPlan(oldest, upgradesMidway);
    }
}
