package coterie.client;

import java.security.SecureRandom;
import java.util.HexFormat;

/** Names the attempts of one write, so that a resend cancels the earlier ones. Thread-safe. */
final class AttemptTag {

    static final String HEADER = "Coterie-Attempt";

    /** With a repeated id, a resend would cancel another write. */
    private static final SecureRandom IDS = new SecureRandom();

    private final String id = HexFormat.of().toHexDigits(IDS.nextLong());
    private int number = 1;

    /** Other failures keep the number, because a cancellation enlarges the key's context. */
    synchronized void onUnknownOutcome() {
        number++;
    }

    synchronized String headerValue() {
        return id + "." + number;
    }
}
