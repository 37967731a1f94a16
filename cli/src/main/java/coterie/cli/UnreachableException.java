package coterie.cli;

import coterie.client.CoterieException;

/** Thrown when no response is received from the node. */
final class UnreachableException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    UnreachableException(String message, Throwable cause) {
        super(message, cause);
    }

    UnreachableException(CoterieException cause) {
        this(
                cause.detail()
                        + (cause.mayHaveApplied() ? "; the request may still take effect" : ""),
                cause);
    }
}
