package coterie.cli.api;

import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Waits for a change that takes a cluster only a moment, such as that all members learn of one. */
public final class Polling {

    public static final Duration LIMIT = Duration.ofSeconds(10);

    private static final Duration PAUSE = Duration.ofMillis(100);

    private Polling() {}

    /** Returns the first result that is done, or the last one once the pauses reach the limit. */
    public static <T> T until(Duration limit, Supplier<T> fetch, Predicate<T> isDone) {
        T result = fetch.get();
        for (long pauses = limit.dividedBy(PAUSE); pauses > 0 && !isDone.test(result); pauses--) {
            LockSupport.parkNanos(PAUSE.toNanos());
            result = fetch.get();
        }
        return result;
    }

    /** Returns whether the condition has become true within the limit. */
    public static boolean until(Duration limit, BooleanSupplier condition) {
        return until(limit, condition::getAsBoolean, Boolean::booleanValue);
    }
}
