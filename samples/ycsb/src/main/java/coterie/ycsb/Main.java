package coterie.ycsb;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import site.ycsb.Client;
import site.ycsb.measurements.exporter.TextMeasurementsExporter;

/** Runs YCSB with this binding, and exits with 1 unless its report contains only successes. */
public final class Main {

    private static volatile boolean hasSuccesses;
    private static volatile boolean hasFailures;

    private Main() {}

    public static void main(String[] args) {
        List<String> arguments = new ArrayList<>(List.of("-db", CoterieDB.class.getName()));
        arguments.addAll(List.of("-p", "exporter=" + Report.class.getName()));
        arguments.addAll(List.of(args));
        if (List.of(args).stream().anyMatch(argument -> argument.startsWith("exporter="))) {
            System.err.println(
                    "For another exporter, run site.ycsb.Client instead of this jar's main class.");
            System.exit(1);
        }
        // YCSB calls System.exit(0) even after an error, and only a hook can change that status.
        Runtime.getRuntime().addShutdownHook(new Thread(Main::failUnlessAllSucceeded));
        Client.main(arguments.toArray(String[]::new));
    }

    private static void failUnlessAllSucceeded() {
        if (hasFailures || !hasSuccesses) {
            System.err.println(
                    hasFailures
                            ? "Not all operations returned OK."
                            : "No operations were reported.");
            Runtime.getRuntime().halt(1);
        }
    }

    /** YCSB's text report. Unlike the binding, it also sees the results of integrity checks. */
    public static final class Report extends TextMeasurementsExporter {

        public Report(OutputStream out) {
            super(out);
        }

        @Override
        public void write(String operation, String measurement, int value) throws IOException {
            if (measurement.equals("Return=OK")) {
                hasSuccesses = true;
            } else if (measurement.startsWith("Return=")) {
                hasFailures = true;
            }
            super.write(operation, measurement, value);
        }
    }
}
