package coterie.benchmarks.endtoend;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.List;

/** Runs another program to its end. */
final class ExternalCommand {
    private ExternalCommand() {}

    /**
     * Returns the program's output.
     *
     * @throws IOException with that output, if the program fails
     */
    static String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            if (process.waitFor() != 0) {
                throw new IOException(String.join(" ", command) + ": " + output);
            }
            return output;
        } finally {
            process.destroyForcibly();
        }
    }
}
