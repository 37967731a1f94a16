package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.ring.await.Await;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the engine with syncs that block or fail on demand. A preloaded C library intercepts the
 * system calls.
 */
@Tag("ci")
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs LD_PRELOAD")
final class SyncTest {

    @TempDir static Path libraryDirectory;
    @TempDir Path directory;

    private Path controlDirectory() throws IOException {
        return Files.createDirectories(directory.resolve("control"));
    }

    private ChildProcess start() throws IOException, InterruptedException {
        Path library = libraryDirectory.resolve("disk.so");
        if (!Files.exists(library)) {
            assumeTrue(Files.isDirectory(Path.of("/proc/self/fd")), "/proc is not mounted");
            assumeTrue(hasCompiler(), "gcc is missing, so disk faults cannot be injected");
            Path source = directory.resolve("disk.c");
            try (InputStream text = SyncTest.class.getResourceAsStream("disk.c")) {
                Files.copy(Objects.requireNonNull(text), source);
            }
            assertThat(
                            run(
                                    "gcc",
                                    "-shared",
                                    "-fPIC",
                                    "-O1",
                                    "-o",
                                    library.toString(),
                                    source.toString(),
                                    "-ldl"))
                    .isZero();
        }
        Map<String, String> environment =
                Map.of(
                        "LD_PRELOAD",
                        library.toString(),
                        "DISK_CONTROL",
                        controlDirectory().toString());
        ChildProcess child =
                new ChildProcess(
                        CommandDrivenShard.class,
                        environment,
                        directory.resolve("shard").toString(),
                        "0");
        child.await("ready"::equals);
        child.send("put plum warm"); // creates the log's first segment
        child.await("durable warm"::equals);
        return child;
    }

    private static boolean hasCompiler() throws InterruptedException {
        try {
            return run("gcc", "--version") == 0;
        } catch (IOException e) {
            return false;
        }
    }

    private static int run(String... command) throws IOException, InterruptedException {
        return new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .start()
                .waitFor();
    }

    private void injectFault(String name) throws IOException {
        Files.createFile(controlDirectory().resolve(name));
    }

    @Test
    void noWriteIsAcknowledgedBeforeItsSync() throws IOException, InterruptedException {
        try (ChildProcess child = start()) {
            injectFault("hold-data");
            child.send("put apple red");
            child.await("merged red"::equals);
            awaitLogSync(child, "red");
            child.send("read pear");
            child.await("holds pear "::equals);
            assertThat(child.lines()).doesNotContain("durable red");
            child.send("read apple");
            assertThat(child.await(line -> line.startsWith("holds apple")))
                    .as("an unsynced write is not visible")
                    .isEqualTo("holds apple ");

            Files.delete(controlDirectory().resolve("hold-data"));
            child.await("durable red"::equals);
            assertThat(child.lines()).doesNotHaveDuplicates();
        }
    }

    @Test
    void aWriteDoesNotWaitForLmdb() throws IOException, InterruptedException {
        try (ChildProcess child = start()) {
            injectFault("hold-meta");
            // The first write may already be flushed.
            child.send("put pear green");
            child.await("durable green"::equals);
            Await.until("LMDB syncs", () -> Files.exists(controlDirectory().resolve("held-meta")));
            child.send("put apple red");
            child.await("durable red"::equals);
            child.send("read apple");
            child.await("holds apple red"::equals);
            child.send("read plum");
            child.await("holds plum warm"::equals);
            Files.delete(controlDirectory().resolve("hold-meta"));
        }
    }

    @Test
    void shardStopsWhenLmdbFailsAndRecoversAllWritesFromLog() throws Exception {
        List<String> acknowledged = new ArrayList<>();
        try (ChildProcess child = start()) {
            assertThat(writeNextKey(child, acknowledged)).isTrue();
            injectFault("fail-meta");
            Await.until("a write fails", () -> !writeNextKey(child, acknowledged));
        }
        Files.delete(controlDirectory().resolve("fail-meta"));
        try (ChildProcess child = start()) {
            for (String i : acknowledged) {
                child.send("read k" + i);
                child.await(("holds k" + i + " v" + i)::equals);
            }
        }
    }

    /** Returns whether the write was acknowledged. */
    private static boolean writeNextKey(ChildProcess child, List<String> acknowledged)
            throws IOException, InterruptedException {
        String number = Integer.toString(acknowledged.size());
        child.send("put k" + number + " v" + number);
        String response =
                child.await(
                        line -> line.matches("(durable|failed|rejected) v" + number + "( .*)?"));
        return response.startsWith("durable") && acknowledged.add(number);
    }

    private void awaitLogSync(ChildProcess child, String value) throws IOException {
        Await.until(
                "the log syncs",
                () -> {
                    assertThat(child.lines()).doesNotContain("durable " + value);
                    return Files.exists(controlDirectory().resolve("held-data"));
                });
    }

    @Test
    void writesQueuedDuringOneSyncShareTheNextSync() throws IOException, InterruptedException {
        try (ChildProcess child = start()) {
            injectFault("hold-data");
            child.send("put first 1");
            awaitLogSync(child, "1");
            child.send("put second 2");
            child.send("put third 3");
            child.send("read pear");
            child.await("holds pear "::equals);
            assertThat(child.lines()).doesNotContain("merged 2", "merged 3");
            Files.delete(controlDirectory().resolve("hold-data"));
            child.await("durable 3"::equals);
            assertThat(child.lines())
                    .containsSubsequence(
                            "durable 1", "merged 2", "merged 3", "durable 2", "durable 3");
        }
    }

    @Test
    void commitThatFailsOnceIsRetriedUnderNewIncarnation()
            throws IOException, InterruptedException {
        try (ChildProcess child = start()) {
            String oldIncarnation = incarnation(child, 1);
            injectFault("fail-once");
            child.send("put apple red");
            child.await("durable red"::equals);
            assertThat(incarnation(child, 2)).isNotEqualTo(oldIncarnation);
            child.send("read apple");
            child.await("holds apple red"::equals);
        }
    }

    private static String incarnation(ChildProcess child, int nth)
            throws IOException, InterruptedException {
        child.send("incarnation");
        int[] matchCount = {0};
        return child.await(line -> line.startsWith("incarnation ") && ++matchCount[0] == nth);
    }

    @Test
    void repeatedDiskFailureStopsShard() throws IOException, InterruptedException {
        try (ChildProcess child = start()) {
            child.send("put apple red");
            child.await("durable red"::equals);
            injectFault("fail");
            child.send("put apple green");
            child.await("failed green"::equals);
            child.send("put apple blue");
            child.await("rejected blue CLOSED"::equals);
            assertThat(child.lines()).doesNotContain("durable green", "merged blue");
        }
        Files.delete(controlDirectory().resolve("fail"));
        try (ChildProcess child = start()) {
            child.send("read apple");
            assertThat(child.await(line -> line.startsWith("holds apple"))).contains("red");
        }
    }

    @Test
    void repeatedDiskFullErrorFailsWriteButNotShard() throws IOException, InterruptedException {
        try (ChildProcess child = start()) {
            injectFault("full-twice");
            injectFault("full-once");
            child.send("put apple red");
            child.await("failed red"::equals);
            child.send("put apple green");
            child.await("durable green"::equals);
            child.send("read apple");
            child.await("holds apple green"::equals);
            child.send("close");
            child.await("closed"::equals);
            assertThat(child.awaitExit()).isZero();
        }
    }
}
