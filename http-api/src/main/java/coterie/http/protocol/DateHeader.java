package coterie.http.protocol;

import io.vertx.core.http.HttpHeaders;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.function.LongSupplier;

/** Caches the value of the {@code Date} header (RFC 9110, §6.6.1) for each second. Thread-safe. */
public final class DateHeader {

    private static final DateTimeFormatter FORMAT =
            DateTimeFormatter.ofPattern("EEE, dd MMM yyyy HH:mm:ss 'GMT'", Locale.ENGLISH)
                    .withZone(ZoneOffset.UTC);

    private final LongSupplier wallMillis;
    private volatile CachedDate latest = CachedDate.of(0);

    private record CachedDate(long epochSecond, CharSequence text) {

        static CachedDate of(long epochSecond) {
            return new CachedDate(
                    epochSecond,
                    HttpHeaders.createOptimized(FORMAT.format(Instant.ofEpochSecond(epochSecond))));
        }
    }

    public DateHeader(LongSupplier wallMillis) {
        this.wallMillis = wallMillis;
    }

    public CharSequence now() {
        long epochSecond = Math.floorDiv(wallMillis.getAsLong(), 1000L);
        CachedDate cached = latest;
        if (cached.epochSecond != epochSecond) {
            cached = CachedDate.of(epochSecond);
            latest = cached;
        }
        return cached.text;
    }
}
