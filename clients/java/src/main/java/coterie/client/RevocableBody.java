package coterie.client;

import java.net.http.HttpRequest.BodyPublisher;
import java.nio.ByteBuffer;
import java.util.concurrent.CancellationException;
import java.util.concurrent.Flow;

/**
 * Proves that a request which timed out was never sent. The JDK does not report that, but it cannot
 * send the headers without the body's length, for which it asks once it has connected.
 */
final class RevocableBody implements BodyPublisher {

    private final BodyPublisher body;
    private boolean mayBeSent;
    private boolean isRevoked;

    RevocableBody(BodyPublisher body) {
        this.body = body;
    }

    /** Returns true if no byte of the request has been sent. Then none will be. */
    synchronized boolean tryRevoke() {
        isRevoked = !mayBeSent;
        return isRevoked;
    }

    @Override
    public synchronized long contentLength() {
        if (isRevoked) {
            throw new CancellationException("the request has timed out");
        }
        mayBeSent = true;
        return body.contentLength();
    }

    @Override
    public void subscribe(Flow.Subscriber<? super ByteBuffer> subscriber) {
        body.subscribe(subscriber);
    }
}
