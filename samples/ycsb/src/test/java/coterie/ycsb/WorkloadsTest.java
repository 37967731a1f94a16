package coterie.ycsb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import coterie.junit.CoterieCluster;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the command of the README. */
class WorkloadsTest {

    @RegisterExtension static final CoterieCluster cluster = CoterieCluster.of(3);

    private static final int RECORDS = 50;

    /** Enough that a workload lacks its rarest operation in fewer than one of a million runs. */
    private static final int OPERATIONS = 300;

    @TempDir private Path directory;

    @ParameterizedTest
    @CsvSource({
        "a, a, false, READ UPDATE VERIFY",
        "b, b, false, READ UPDATE VERIFY",
        "c, c, false, READ VERIFY",
        "d, d, false, READ INSERT VERIFY",
        "e, e, false, SCAN INSERT",
        "e, e@, false, SCAN INSERT",
        "f, f, false, READ UPDATE VERIFY",
        "a, a, true, READ UPDATE VERIFY",
        "e, e, true, SCAN INSERT",
        "e, e@, true, SCAN INSERT",
        "f, f, true, READ UPDATE VERIFY"
    })
    void everyOperationReturnsOk(String workload, String table, boolean isStrong, String kinds)
            throws Exception {
        String options = "-p table=" + table + " -p coterie.strong=" + isStrong;
        assertEquals(Map.of("INSERT", RECORDS), ycsb(workload, options + " -load").successes());

        Run run = ycsb(workload, options);

        Map<String, Integer> counts = run.successes();
        assertEquals(Set.of(kinds.split(" ")), counts.keySet());
        assertEquals(counts.get("READ"), counts.remove("VERIFY"));
        if (workload.equals("f")) {
            // Each of its updates follows a read, and the two are one operation.
            assertTrue(
                    run.output()
                            .contains(
                                    "[READ-MODIFY-WRITE], Operations, "
                                            + counts.remove("UPDATE")
                                            + "\n"),
                    run.output());
        }
        assertEquals(OPERATIONS, counts.values().stream().mapToInt(count -> count).sum());
    }

    @Test
    void histogramsAreWrittenToFiles() throws Exception {
        String files = "-p hdrhistogram.fileoutput=true -p hdrhistogram.output.path=" + directory;

        Run run = ycsb("a", files + "/ -p table=histograms -load");

        assertEquals(Map.of("INSERT", RECORDS), run.successes());
        assertTrue(Files.readString(directory.resolve("INSERT.hdr")).contains("HIST"));
    }

    @Test
    void aFailedIntegrityCheckFailsTheCommand() throws Exception {
        ycsb("c", "-p table=random -p dataintegrity=false -load").successes();

        ycsb("c", "-p table=random")
                .assertFails("[VERIFY], Return=UNEXPECTED_STATE, " + OPERATIONS);
    }

    @Test
    void failedOperationsFailTheCommand() throws Exception {
        ycsb("c", "-p coterie.n=4").assertFails("[READ], Return=invalid-quorum, " + OPERATIONS);
    }

    @Test
    void aBadPropertyFailsTheCommand() throws Exception {
        ycsb("a", "-p coterie.r=two").assertFails("coterie.r is 'two', but must be from 1 to 9");
        ycsb("a", "-p exporter=other").assertFails("For another exporter");
    }

    private record Run(int status, String output) {

        /** The number of operations of each kind, all of which must have returned OK. */
        Map<String, Integer> successes() {
            assertEquals(0, status, output);
            Map<String, Integer> counts = new HashMap<>();
            Matcher line = Pattern.compile("\\[(.+)], Return=(.+), (\\d+)").matcher(output);
            while (line.find()) {
                assertEquals("OK", line.group(2), output);
                counts.put(line.group(1), Integer.valueOf(line.group(3)));
            }
            return counts;
        }

        void assertFails(String message) {
            assertEquals(1, status, output);
            assertTrue(output.contains(message), output);
        }
    }

    private Run ycsb(String workload, String options) throws Exception {
        List<String> command = new ArrayList<>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(List.of("-jar", "target/ycsb.jar", "-P", "workloads/" + workload));
        command.addAll(List.of("-p", "coterie.urls=" + String.join(",", cluster.urls())));
        command.addAll(List.of("-threads", "8", "-p", "dataintegrity=true"));
        command.addAll(
                List.of("-p", "recordcount=" + RECORDS, "-p", "operationcount=" + OPERATIONS));
        command.addAll(List.of(options.split(" ")));
        Path log = directory.resolve("output.log");
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile());
        // These runs end before the optimizing compiler pays off.
        builder.environment().put("JDK_JAVA_OPTIONS", "-XX:TieredStopAtLevel=1");
        Process process = builder.start();
        if (!process.waitFor(3, TimeUnit.MINUTES)) {
            process.destroyForcibly();
        }
        return new Run(process.waitFor(), Files.readString(log));
    }
}
