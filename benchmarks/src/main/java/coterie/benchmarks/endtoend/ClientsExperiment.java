package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;
import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.benchmarks.harness.PairedRatio;
import coterie.benchmarks.load.ProcessCluster;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Measures the CPU time of each client library, beside bare requests with its language's HTTP
 * client.
 *
 * <p>Each language has a program, whose arguments are a node's URL, the number of rounds, the
 * requests of a case in each round, and a JSON value. For each case of each round, it prints the
 * case's name, a comma, and its own CPU time for each key in microseconds.
 */
final class ClientsExperiment {

    /** The first rounds warm up the JIT compilers. */
    private static final int DISCARDED_ROUNDS = 4;

    private static final String VALUE =
            "{\"id\":17,\"items\":["
                    + "{\"sku\":\"s4711\",\"name\":\"green tea\",\"count\":2},".repeat(22)
                    + "{}]}";

    private final Testbed testbed;
    private final List<String> notes = new ArrayList<>();

    ClientsExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            String url = "http://" + cluster.allNodes().endpoints().getFirst();
            measure(
                    "Java",
                    url,
                    Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                    "-cp",
                    System.getProperty("java.class.path"),
                    JavaClientLoad.class.getName());
            measure("Python", url, "python3", "-c", source("client-load.py"));
            measure("TypeScript", url, "node", "-e", source("client-load.js"));
        }
        return new ExperimentResult(
                "clients", "CPU time of the clients for 1 KiB of JSON", notes, List.of());
    }

    private static String source(String name) throws IOException {
        try (InputStream in = ClientsExperiment.class.getResourceAsStream(name)) {
            return new String(Objects.requireNonNull(in).readAllBytes(), UTF_8);
        }
    }

    private void measure(String language, String url, String... program)
            throws InterruptedException {
        testbed.progress().println("the " + language + " client");
        List<String> command = new ArrayList<>(List.of(program));
        command.add(url);
        command.add(Integer.toString(DISCARDED_ROUNDS + testbed.size().runs()));
        command.add(Integer.toString(testbed.size().keys() / 5));
        command.add(VALUE);
        Map<String, List<Double>> micros = new LinkedHashMap<>();
        try {
            for (String line : ExternalCommand.run(command).lines().toList()) {
                String[] fields = line.split(",", 2);
                micros.computeIfAbsent(fields[0], _ -> new ArrayList<>())
                        .add(Double.valueOf(fields[1]));
            }
        } catch (IOException e) {
            List<String> errors =
                    e.toString().lines().filter(line -> line.contains("Error")).toList();
            notes.add(language + ": not measured: " + (errors.isEmpty() ? e : errors.getLast()));
            return;
        }
        micros.replaceAll((_, rounds) -> rounds.subList(DISCARDED_ROUNDS, rounds.size()));
        micros.forEach((name, rounds) -> notes.add(describe(language, name, rounds, micros)));
    }

    private static String describe(
            String language, String name, List<Double> rounds, Map<String, List<Double>> all) {
        double median = rounds.stream().sorted().toList().get(rounds.size() / 2);
        List<Double> bare = all.get("bare " + name);
        return format("%s, %s: %.0f µs", language, name, median)
                + (bare == null
                        ? ""
                        : "; ÷ bare: " + PairedRatio.describe(rounds, bare, Double::doubleValue));
    }
}
