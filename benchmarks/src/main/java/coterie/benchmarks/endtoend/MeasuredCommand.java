package coterie.benchmarks.endtoend;

import coterie.benchmarks.harness.TempDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The cost of one successful run of a command.
 *
 * @param peakMiB its largest resident memory, or 0 on a system without {@code /proc}
 * @param output its standard output and standard error
 */
record MeasuredCommand(double seconds, long peakMiB, String output) {

    private static final long POLL_MILLIS = 50;

    static MeasuredCommand run(List<String> command) throws IOException, InterruptedException {
        try (TempDirectory directory = TempDirectory.create()) {
            Path log = directory.path().resolve("output");
            long startNanos = System.nanoTime();
            Process process =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(log.toFile())
                            .start();
            long peakMiB = 0;
            try {
                while (!process.waitFor(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                    peakMiB = Math.max(peakMiB, ResidentMemory.of(process.pid()).peakMiB());
                }
            } finally {
                process.destroyForcibly();
            }
            double seconds = (System.nanoTime() - startNanos) / 1e9;
            if (process.exitValue() != 0) {
                throw new IOException(String.join(" ", command) + ": " + Files.readString(log));
            }
            return new MeasuredCommand(seconds, peakMiB, Files.readString(log));
        }
    }
}
