package coterie.cluster.metadata;

/**
 * The release whose features and formats a cluster uses. It rises once every member runs a newer
 * release without {@code upgrade.hold}, or an operator finalizes the upgrade. It never falls. Older
 * releases can then neither join the cluster nor open its data directories.
 *
 * <p>The formats of a released version are frozen. A new format needs a new version.
 */
public enum ClusterVersion {
    /** Ordinary keys and ring changes of one member. */
    V0_1(1, 2),

    /** Adds the cluster id, strong keys, sessions and access tokens. */
    V0_2(4, 3),

    /**
     * Adds cluster time, expiry, maps, collections, feeds, tables and changes of several members.
     */
    V0_3(5, 4),

    /** Adds regions, compressed values, patches of maps and multi-attribute index keys. */
    V0_4(6, 5),

    /** Adds row checksums, touches, expiring maps, health reports and the backup role. */
    V0_5(7, 6),

    /** Adds {@link Command.BeginEpoch}. */
    V0_6(8, 7),

    /** Adds changes of n and w that end by themselves. */
    V0_7(9, 8),

    /** Adds lost keys as records, and lost ranges in the metadata. */
    V0_8(10, 9),

    /** Adds ring changes without some members, and listings of many partitions at once. */
    V0_9(11, 10),

    /** Makes strict quorums the default. */
    V0_10(12, 11),

    /** Adds receipts of writes, kept expiries and private records of {@code once}. */
    V0_11(13, 12);

    /** The version of this build. */
    public static final ClusterVersion LATEST = V0_11;

    /**
     * The version of the last release, and the oldest at which a node serves. Only {@code
     * migration} packages may name an older one.
     */
    public static final ClusterVersion PREVIOUS = V0_10;

    private final int metadataFormat;
    private final int directoryFormat;

    ClusterVersion(int metadataFormat, int directoryFormat) {
        this.metadataFormat = metadataFormat;
        this.directoryFormat = directoryFormat;
    }

    /** The oldest version that reads a format of the cluster metadata. */
    public static ClusterVersion ofMetadataFormat(int format) {
        for (ClusterVersion version : values()) {
            if (format <= version.metadataFormat) {
                return version;
            }
        }
        throw new IllegalArgumentException("metadata format " + format + " is unknown");
    }

    /** The newest format of the cluster metadata that this version reads. */
    public int metadataFormat() {
        return metadataFormat;
    }

    /** The data directory format of this version, which older versions reject. */
    public int directoryFormat() {
        return directoryFormat;
    }

    /** The version as users know it, such as 0.5. */
    public String label() {
        return name().substring(1).replace('_', '.');
    }

    public boolean isAtLeast(ClusterVersion other) {
        return compareTo(other) >= 0;
    }

    ClusterVersion max(ClusterVersion other) {
        return isAtLeast(other) ? this : other;
    }
}
