package coterie.cli;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.ArchivedClasses;
import coterie.cli.testkit.NodeUnderTest;
import coterie.cli.testkit.PartitionableCluster;
import coterie.cli.testkit.SmallReserve;
import coterie.manual.ManualPage;
import java.io.BufferedWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/**
 * Runs the example commands in the documentation, and compares their output with the documented
 * output.
 *
 * <p>A block fenced as {@code sh} has commands for the shell, and one fenced as {@code dev} has
 * input for {@code ./coterie dev}. A {@code text} block directly below has the output, in which
 * {@code …} is a wildcard. Only the last shell command of a block may print something.
 */
@Tag("ci")
class DocumentationExamplesTest {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));

    private static final String CITIES = "samples/cities.ndjson";

    private static final Pattern EXAMPLE =
            Pattern.compile("(?s)```(sh|dev)\n(.*?)\n```(?:\n\n```text\n(.*?)```)?");

    /** The times of an explanation vary too, but a page needs numbers to explain them. */
    private static final Pattern WILDCARD = Pattern.compile("…|(?<=[mM]icros\":)\\d+");

    @TempDir private Path dir;

    private final List<Process> started = new ArrayList<>();
    private final Map<String, String> substitutions = new LinkedHashMap<>();

    /** A command and its documented output. */
    private record Step(boolean isDevInput, String command, String expectedOutput) {

        static List<Step> of(String text) {
            List<Step> steps = new ArrayList<>();
            Matcher example = EXAMPLE.matcher(text);
            while (example.find()) {
                boolean isDevInput = example.group(1).equals("dev");
                String input = example.group(2);
                List<String> commands =
                        isDevInput ? List.of(input) : List.of(input.split("(?<!\\\\)\n", -1));
                for (String commandWithoutOutput : commands.subList(0, commands.size() - 1)) {
                    steps.add(new Step(isDevInput, commandWithoutOutput, ""));
                }
                steps.add(
                        new Step(
                                isDevInput,
                                commands.getLast(),
                                Objects.requireNonNullElse(example.group(3), "")));
            }
            // Maven would run this test again.
            steps.removeIf(step -> step.command().startsWith("mvn "));
            return steps;
        }

        /**
         * Whether the output starts and ends as documented, and contains every part between
         * wildcards.
         */
        boolean matchesOutput(String output) {
            String printed = output.replace("\r", "").strip();
            String[] parts = WILDCARD.split(expectedOutput.strip(), -1);
            return parts.length == 1
                    ? printed.equals(parts[0])
                    : printed.startsWith(parts[0])
                            && printed.endsWith(parts[parts.length - 1])
                            && Stream.of(parts).allMatch(printed::contains);
        }
    }

    @Test
    void readmeExamplesRunAsDocumented() throws Exception {
        runExamples("README.md");
    }

    @Test
    void tutorialExamplesRunAsDocumented() throws Exception {
        runExamples("docs/tutorial.md");
    }

    @Test
    void batchExamplesRunAsDocumented() throws Exception {
        runExamples("docs/batches.md");
    }

    @Test
    void consistencyExamplesRunAsDocumented() throws Exception {
        runExamples("docs/consistency.md");
    }

    @Test
    void resendExamplesRunAsDocumented() throws Exception {
        runExamples("docs/resends.md");
    }

    @Test
    void weakQuorumExamplesRunAsDocumented() throws Exception {
        runExamples("docs/weak-quorums.md");
    }

    @Test
    void changeOfNRunsAsDocumented() throws Exception {
        runExamples("operating", "## Changing n");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void usageExampleRunsAsDocumented() throws Exception {
        runExamples("docs/usage.md");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void migrationExampleRunsAsDocumented() throws Exception {
        runExamples("docs/migrating.md");
    }

    @Test
    void explainedRequestRunsAsDocumented() throws Exception {
        runExamples("observing", "## Explain a request");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void regionExamplesRunAsDocumented() throws Exception {
        runExamples("docs/regions.md");
    }

    @Test
    void strongKeyAndLockExamplesRunAsDocumented() throws Exception {
        runExamples("docs/strong-keys.md");
    }

    @Test
    void transactionExamplesRunAsDocumented() throws Exception {
        runExamples("docs/transactions.md");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void dataModellingExamplesRunAsDocumented() throws Exception {
        runExamples("docs/data-modelling.md");
    }

    @Test
    void collectionExamplesRunAsDocumented() throws Exception {
        runExamples("docs/collections.md");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void mapExamplesRunAsDocumented() throws Exception {
        runExamples("docs/maps.md");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void expiryExamplesRunAsDocumented() throws Exception {
        runExamples("docs/expiry.md");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void watchAndFeedExamplesRunAsDocumented() throws Exception {
        runExamples("docs/changes.md");
    }

    @Test
    @Tag("long")
    @Tag("end-to-end")
    void httpApiExamplesRunAsDocumented() throws Exception {
        runExamples("docs/http-api.md");
    }

    private void runExamples(String page) throws Exception {
        runSteps(Step.of(Files.readString(ROOT.resolve(page))));
    }

    /** Runs one section of a page whose other examples need a real cluster. */
    private void runExamples(String pageName, String heading) throws Exception {
        runSteps(Step.of(String.join("\n", ManualPage.named(pageName).section(heading))));
    }

    private void runSteps(List<Step> steps) throws Exception {
        Files.writeString(dir.resolve(".curlrc"), "silent\n");
        Files.writeString(
                dir.resolve("coterie"),
                "#!/bin/sh\nexec '" + ROOT.resolve("coterie") + "' \"$@\"\n");
        Files.setPosixFilePermissions(
                dir.resolve("coterie"), PosixFilePermissions.fromString("rwx------"));
        // The launcher splits its options at spaces, which the archive's original path may contain.
        Files.createSymbolicLink(dir.resolve("node.aot"), ArchivedClasses.ARCHIVE);
        Files.createDirectory(dir.resolve("samples"));
        Files.copy(ROOT.resolve(CITIES), dir.resolve(CITIES));
        List<Integer> ports = NodeUnderTest.freePorts(7);
        substitutions.put("/tmp/", dir + "/");
        for (int node = 1; node <= 6; node++) {
            substitutions.put("127.0.0.1:810" + node, "127.0.0.1:" + ports.get(node - 1));
        }
        substitutions.put("127.0.0.1:9104", "127.0.0.1:" + ports.getLast());
        Path devOutput = dir.resolve("dev.txt");
        assertThat(steps).hasSizeGreaterThan(1);
        Process dev = start(devCommand(steps.removeFirst().command(), ports.getFirst()), devOutput);
        PartitionableCluster.await("dev is ready", () -> read(devOutput).contains("ready http://"));
        peers().forEach(substitutions::putIfAbsent);
        try (BufferedWriter devInput = dev.outputWriter(StandardCharsets.UTF_8)) {
            for (Step step : steps) {
                runStep(applySubstitutions(step), devInput, devOutput);
            }
            devInput.write("quit\n");
        }
        assertThat(dev.waitFor()).isZero();
    }

    /** Adapts the page's {@code dev} command to use a free port and to log to a file. */
    private static String devCommand(String line, int port) {
        assertThat(line).startsWith("./coterie dev");
        return line.replace("./coterie dev", "2>log.txt ./coterie dev --http-port " + port);
    }

    /** Maps the peer addresses in the documentation to the actual ones. */
    private Map<String, String> peers() {
        String url = "http://" + substitutions.get("127.0.0.1:8101");
        JsonNode cluster = ResponseJson.parse(new ApiClient(url).get("/v1/cluster").body());
        Map<String, String> peers = new LinkedHashMap<>();
        for (JsonNode member : cluster.path("members")) {
            String number = member.path("id").asString().substring(1);
            peers.put("127.0.0.1:910" + number, member.path("peer").asString());
        }
        return peers;
    }

    /** Substitutes this test's addresses and directories into the step. */
    private Step applySubstitutions(Step step) {
        String command = step.command();
        String expectedOutput = step.expectedOutput();
        for (Map.Entry<String, String> substitution : substitutions.entrySet()) {
            command = command.replace(substitution.getKey(), substitution.getValue());
            expectedOutput = expectedOutput.replace(substitution.getKey(), substitution.getValue());
        }
        return new Step(step.isDevInput(), command, expectedOutput);
    }

    private void runStep(Step step, BufferedWriter devInput, Path devOutput) throws Exception {
        if (step.isDevInput()) {
            int before = read(devOutput).length();
            devInput.write(step.command() + "\n");
            devInput.flush();
            PartitionableCluster.await(
                    step.toString(), () -> step.matchesOutput(read(devOutput).substring(before)));
        } else if (step.command().startsWith("./coterie serve ")) {
            Path output = dir.resolve("serve.txt");
            start("2>serve-log.txt " + step.command(), output);
            PartitionableCluster.await(step.toString(), () -> step.matchesOutput(read(output)));
        } else if (step.command().matches("\\./coterie (status|bucket .*)")) {
            // The status changes asynchronously, and properties may have to wait for an election.
            PartitionableCluster.await(
                    step.toString(), () -> step.matchesOutput(outputOf(step.command())));
        } else {
            String output = outputOf(step.command());
            assertThat(step.matchesOutput(output)).as("%s%nprinted%n%s", step, output).isTrue();
        }
    }

    private String outputOf(String command) {
        Path output = dir.resolve("output.txt");
        start(command, output).onExit().join();
        return read(output);
    }

    /** Starts a shell command in a directory that mimics the project root. */
    private Process start(String line, Path output) {
        ProcessBuilder shell =
                new ProcessBuilder("/bin/sh", "-c", line)
                        .directory(dir.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile());
        shell.environment().put("COTERIE_CLASSPATH", ArchivedClasses.CLASS_PATH);
        shell.environment().put("COTERIE_URL", "http://" + substitutions.get("127.0.0.1:8101"));

        shell.environment()
                .put(
                        "COTERIE_JAVA_OPTS",
                        String.join(" ", ArchivedClasses.QUICK_START_FLAGS)
                                + " -XX:AOTCache=node.aot");
        shell.environment().putAll(SmallReserve.VARIABLES);
        shell.environment().put("CURL_HOME", dir.toString());
        try {
            Process process = shell.start();
            started.add(process);
            return process;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @AfterEach
    void killRemainingProcesses() {
        for (Process process : started) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
    }
}
