package coterie.client.internal;

import java.io.IOException;

/** Signals that another program has responded at a node's address. */
public final class ForeignResponseException extends IOException {

    private static final long serialVersionUID = 1L;

    public ForeignResponseException(String message) {
        super(message);
    }
}
