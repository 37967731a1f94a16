package coterie.benchmarks.endtoend;

import java.util.Locale;

/** How {@link SickNodeExperiment} sends requests: through a balancer, or with the Java client. */
enum SickSystem {
    COTERIE("Coterie"),
    JAVA_CLIENT("Java client");

    final String title;

    SickSystem(String title) {
        this.title = title;
    }

    /** The name on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
