package coterie.client;

import java.io.ByteArrayInputStream;
import java.net.http.HttpRequest.BodyPublisher;
import java.net.http.HttpRequest.BodyPublishers;
import java.nio.ByteBuffer;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Flow;
import java.util.function.Supplier;

/**
 * The body of one attempt, which knows whether its request was sent. The JDK does not report that,
 * but it cannot send the headers without the body's length, for which it asks once it has
 * connected.
 */
final class RevocableBody implements BodyPublisher {

    /** The JDK copies an array all at once, and allocates 32 kB or more for a stream. */
    private static final int MAX_COPIED_BYTES = 64 * 1024;

    private final Supplier<byte[]> source;
    private final boolean isRead;
    private volatile byte[] bytes = {};
    private boolean mayBeSent;
    private boolean isRevoked;

    RevocableBody(byte[] bytes, boolean isRead) {
        this(() -> bytes, isRead);
    }

    /**
     * @param source is called when a transmission begins
     */
    RevocableBody(Supplier<byte[]> source, boolean isRead) {
        this.source = source;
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
        if (!tryBeginTransmission()) {
            throw new CancellationException("the attempt has ended");
        }
        return bytes;
    }

    synchronized boolean tryBeginTransmission() {
        if (isRevoked || (mayBeSent && !isRead)) {
            return false;
        }
        mayBeSent = true;
        bytes = source.get();
        return true;
    }

    /** Counts the request as unsent again, because a response has shown that it had no effect. */
    synchronized void onRefusal() {
        mayBeSent = false;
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
