package coterie.client.internal;

import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.HexFormat;

/** Names the attempts of one write, so that the nodes let it take effect once. Thread-safe. */
public final class AttemptTag {

    public static final String HEADER = "Coterie-Attempt";

    /** With a repeated id, a resend would cancel another write. */
    private static final SecureRandom IDS = new SecureRandom();

    private final String id = newId();
    private final InstantSource clock;
    private final long createdMillis;
    private final long createdNanos = System.nanoTime();
    private int number = 1;

    public AttemptTag(InstantSource clock) {
        this.clock = clock;
        this.createdMillis = clock.millis();
    }

    private static String newId() {
        return HexFormat.of().toHexDigits(IDS.nextLong());
    }

    /** The wall clock can be set back, and the monotonic one stops during a suspension. */
    public long ageMillis() {
        return Math.max(
                clock.millis() - createdMillis, (System.nanoTime() - createdNanos) / 1_000_000);
    }

    /** Other failures keep the number, because a cancellation enlarges the key's context. */
    public synchronized void onUnknownOutcome() {
        number++;
    }

    /** Unlike {@link #headerValue}, this lets a node store a resend that it cannot protect. */
    public synchronized String withoutAge() {
        return id + "." + number;
    }

    public synchronized String headerValue() {
        return number == 1 ? withoutAge() : resendWith(id);
    }

    /** The next attempt of one write of the batch that had this tag. */
    public synchronized String resend(boolean keepsId) {
        onUnknownOutcome();
        return resendWith(keepsId ? id : newId());
    }

    private String resendWith(String attemptId) {
        return attemptId + "." + number + ";age=" + ageMillis();
    }
}
