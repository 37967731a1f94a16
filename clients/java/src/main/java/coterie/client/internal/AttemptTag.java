package coterie.client.internal;

import java.security.SecureRandom;
import java.util.HexFormat;

/** Names the attempts of one write, so that a resend cancels the earlier ones. Thread-safe. */
public final class AttemptTag {

    public static final String HEADER = "Coterie-Attempt";

    /** With a repeated id, a resend would cancel another write. */
    private static final SecureRandom IDS = new SecureRandom();

    private final String id = HexFormat.of().toHexDigits(IDS.nextLong());
    private int number = 1;

    /** Other failures keep the number, because a cancellation enlarges the key's context. */
    public synchronized void onUnknownOutcome() {
        number++;
    }

    public synchronized String headerValue() {
        return id + "." + number;
    }
}
