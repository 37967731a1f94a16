package coterie.benchmarks.endtoend;

import static coterie.benchmarks.harness.Formats.format;

import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.VariantSummary;
import coterie.benchmarks.load.workload.Mix;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Measures the memory of saturated nodes, with the default heap and the smallest advisable one. */
final class MemoryExperiment {
    private static final String BUCKET = "memory";

    private final Testbed testbed;
    private final List<String> notes = new ArrayList<>();
    private final List<VariantSummary> rows = new ArrayList<>();

    MemoryExperiment(Testbed testbed) {
        this.testbed = testbed;
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        measureHeap("default heap", "");
        measureHeap("heap of 256 MiB", "-Xmx256m");
        return new ExperimentResult(
                "memory",
                "Resident memory of the largest node: 1 KiB, 50% reads, uniform",
                notes,
                rows);
    }

    private void measureHeap(String name, String jvmFlags)
            throws IOException, InterruptedException {
        List<String> launcher = new ArrayList<>(List.of("env", "COTERIE_JAVA_OPTS=" + jvmFlags));
        launcher.addAll(testbed.launcher());
        try (ProcessCluster cluster =
                new ProcessCluster(launcher).startServe(Testbed.NODES, List.of())) {
            cluster.setBucketProperties(BUCKET, "{\"conflict\":\"last-write-wins\"}");
            Testbed.Case load =
                    testbed.newCase(
                                    cluster.allNodes(),
                                    BUCKET,
                                    testbed.size().keys(),
                                    Testbed.VALUE_BYTES,
                                    testbed.uniformClosedLoop(name, Mix.A, 2, 2))
                            .preload();
            rows.add(testbed.measureSustained(load, testbed.size().jitWarmup()));
            ResidentMemory largest =
                    cluster.allNodes().cpuTime().pids().stream()
                            .map(ResidentMemory::of)
                            .max(Comparator.comparingLong(ResidentMemory::totalMiB))
                            .orElseThrow();
            notes.add(name + ": " + describe(largest));
        }
    }

    private static String describe(ResidentMemory memory) {
        if (memory.totalMiB() == 0) {
            return "not measured, because this system has no /proc";
        }
        return format(
                "%d MiB, of which process memory %d, and mapped files %d",
                memory.totalMiB(), memory.anonymousMiB(), memory.fileMiB());
    }
}
