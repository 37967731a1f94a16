package coterie.console;

/**
 * A node's version and how much it stores.
 *
 * @param keys the records of ordinary keys, including tombstones
 * @param diskBytes the size of the data directory
 * @param freeBytes the usable space of the file system that contains it
 */
public record StorageReport(String version, long keys, long diskBytes, long freeBytes) {

    public static final MemberReports.Topic<StorageReport> TOPIC =
            new MemberReports.Topic<>("storage", StorageReport.class);
}
