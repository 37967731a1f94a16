package coterie.storage.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Markers that repeat an expiry, which only 0.5.0 writes. */
class ExpiryMarkerTest {

    private static final Dot ORIGIN = new Dot(new Actor(1, 1), 1);

    private static Sibling marker(Dot dot, Dot origin, long expiresAtMillis) {
        CausalContext scope = CausalContext.of(List.of(ORIGIN, dot), List.of());
        return new Sibling(dot, 1, ExpiryMarker.encode(0, expiresAtMillis, origin, scope));
    }

    @Test
    void aRepeatedExpiryDoesNotUndoAConcurrentShortening() {
        Dot shortening = new Dot(new Actor(2, 1), 1);
        Dot repetition = new Dot(new Actor(3, 1), 1);
        List<Sibling> markers =
                List.of(marker(shortening, shortening, 10), marker(repetition, ORIGIN, 99));

        assertThat(MapExpiry.of(markers).expiresAtMillis()).isEqualTo(10);
    }
}
