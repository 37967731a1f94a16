package coterie.http.edge;

import io.vertx.core.http.HttpHeaders;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.LongSupplier;

/** Caches the value of the {@code Date} header (RFC 9110, §6.6.1) for each second. Thread-safe. */
final class DateHeader {

    private static final DateTimeFormatter FORMAT =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ENGLISH)
                    .withZone(ZoneOffset.UTC);

    private final LongSupplier wallMillis;
    private volatile Second latest = Second.of(0);

    private record Second(long number, CharSequence text) {

        static Second of(long number) {
            return new Second(
                    number,
                    HttpHeaders.createOptimized(FORMAT.format(Instant.ofEpochSecond(number))));
        }
    }

    DateHeader(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    CharSequence now() {
        long number = Math.floorDiv(wallMillis.getAsLong(), 1000L);
        Second second = latest;
        if (second.number != number) {
            second = Second.of(number);
            latest = second;
        }
        return second.text;
    }
}
