package coterie.benchmarks.endtoend;

import java.util.Locale;

/** The systems that {@link SickNodeExperiment} compares. */
enum SickSystem {
    COTERIE("Coterie"),
    JAVA_CLIENT("Java client"),
    ETCD_LEADER("etcd, sick leader"),
    ETCD_FOLLOWER("etcd, sick follower");

    final String title;

    SickSystem(String title) {
        this.title = title;
    }

    boolean isEtcd() {
        return this == ETCD_LEADER || this == ETCD_FOLLOWER;
    }

    String healthPath() {
        return isEtcd() ? "/health" : "/health/ready";
    }

    /** The name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
