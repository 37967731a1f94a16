package coterie.benchmarks.load;

import java.io.IOException;

/**
 * Thrown when a server sends something that is not an HTTP/1.1 response. The connection is then
 * unusable.
 */
final class MalformedResponse extends IOException {
    private static final long serialVersionUID = 1L;

    MalformedResponse(String message) {
        super(message);
    }
}
