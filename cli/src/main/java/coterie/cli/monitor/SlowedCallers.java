package coterie.cli.monitor;

import coterie.cli.api.ApiClient;
import coterie.cli.api.RequestException;
import coterie.console.Usage;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** The lines below the members in {@code top}. A failure to fetch them does not end the command. */
final class SlowedCallers {
    private final ApiClient api;
    private final int maxRows;
    private final OptionalInt width;
    private @Nullable Usage previous;

    SlowedCallers(ApiClient api, int maxRows, OptionalInt width) {
        this.api = api;
        this.maxRows = maxRows;
        this.width = width;
    }

    /** Returns who has been slowed since the last call. Waits for new reports if anyone may be. */
    List<String> poll(Duration pause) throws InterruptedException {
        Usage earlier = previous;
        try {
            Usage current = UsageText.fetch(api);
            while (earlier != null
                    && !current.slowed().isEmpty()
                    && UsageText.repeatsAReport(earlier, current)) {
                Thread.sleep(pause);
                current = UsageText.fetch(api);
            }
            previous = current;
            return earlier == null ? List.of() : UsageText.slowed(earlier, current, maxRows, width);
        } catch (RequestException e) {
            return List.of("", "slowed callers are unknown: " + e.describe());
        }
    }
}
