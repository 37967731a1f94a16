package coterie.benchmarks.harness;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The {@code --max-wait} option of the benchmarks that use {@link Rounds}. */
public final class PatienceOption {
    private static final int MAX_SECONDS = 3_600;

    @Option(
            names = "--max-wait",
            paramLabel = "SECONDS",
            description =
                    "Limits each wait for JIT compilation to settle, and the total time for"
                            + " repeating rounds in which the host stole CPU time."
                            + " Default: as long as the warm-up.")
    private @Nullable Integer seconds;

    public Rounds createRounds(Duration warmUp) {
        if (seconds != null && (seconds < 0 || seconds > MAX_SECONDS)) {
            throw new IllegalArgumentException(
                    "--max-wait must be from 0 to " + MAX_SECONDS + ", not " + seconds);
        }
        return new Rounds(seconds == null ? warmUp : Duration.ofSeconds(seconds));
    }
}
