package coterie.cluster.testkit;

import coterie.cluster.metadata.ClusterVersion;

/**
 * The cluster versions of a simulated run.
 *
 * @param upgradesMidway whether the cluster moves to the latest version while clients are running
 */
public record VersionPlan(ClusterVersion initial, boolean upgradesMidway) {
    public static final VersionPlan LATEST = new VersionPlan(ClusterVersion.LATEST, false);

    /**
     * Of seven consecutive seeds, one stays at the previous version, and one upgrades from it. No
     * other choice repeats after seven seeds, so all combinations occur.
     */
    public static VersionPlan of(long seed) {
        return switch (Math.floorMod(seed, 7)) {
            case 3 -> new VersionPlan(ClusterVersion.PREVIOUS, true);
            case 6 -> new VersionPlan(ClusterVersion.PREVIOUS, false);
            default -> LATEST;
        };
    }
}
