package coterie.client;

import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Flow;

/**
 * The body of one attempt, which knows whether its request was sent. The JDK does not report that,
 * but it cannot send the headers without the body's length, for which it asks once it has
 * connected.
 */
final class RevocableBody implements BodyPublisher {

    /** The JDK copies an array all at once, and allocates 32 kB or more for a stream. */
    private static final int MAX_COPIED_BYTES = 64 * 1024;

    private final byte[] bytes;
    private final boolean isRead;
    private boolean mayBeSent;
    private boolean isRevoked;

    RevocableBody(byte[] bytes, boolean isRead) {
        this.bytes = bytes;
        this.isRead = isRead;
    }

    /** Returns true if no byte of the request has been sent. Then none will be. */
    synchronized boolean tryRevoke() {
        isRevoked = !mayBeSent;
        return isRevoked;
    }

    /**
     * Returns the bytes for one transmission. A write gets only one, although the JDK repeats it
     * after a broken connection if the application sets {@code
     * jdk.httpclient.enableAllMethodRetry}.
     */
    synchronized byte[] beginTransmission() {
        if (isRevoked || (mayBeSent && !isRead)) {
            throw new CancellationException("the attempt has ended");
        }
        mayBeSent = true;
        return bytes;
    }

    @Override
    public long contentLength() {
        return beginTransmission().length;
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
        BodyPublisher publisher =
                bytes.length <= MAX_COPIED_BYTES
                        ? BodyPublishers.ofByteArray(bytes)
                        : BodyPublishers.ofInputStream(() -> new ByteArrayInputStream(bytes));
        publisher.subscribe(subscriber);
    }
}
