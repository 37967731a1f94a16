package coterie.cli.api;

import coterie.client.CoterieException;
import coterie.client.internal.FailureText;
import coterie.security.CertificateExpiry;

/** Thrown when no response is received from the node. */
public final class UnreachableException extends RequestException {

    private static final long serialVersionUID = 1L;

    private static final int SERVICE_UNAVAILABLE = 503;

    public UnreachableException(String message, Throwable cause) {
        super(message, SERVICE_UNAVAILABLE);
        initCause(cause);
    }

    UnreachableException(CoterieException cause) {
        this(
                cause.detail()
                        + advice(cause.detail())
                        + (cause.mayHaveApplied() ? "; the request may still take effect" : ""),
                cause);
    }

    @Override
    public UnreachableException withSuffix(String suffix) {
        return new UnreachableException(getMessage() + suffix, this);
    }

    @Override
    public String describe() {
        return "unreachable: " + getMessage();
    }

    /**
     * Suggests the relevant command-line options, which the client library's message cannot
     * mention.
     */
    private static String advice(String detail) {
        if (detail.contains(FailureText.UNTRUSTED_CA)) {
            return "; give the CA's certificate with --ca or COTERIE_CA";
        }
        if (detail.contains(FailureText.EXPIRED_CERTIFICATE)) {
            return ". " + CertificateExpiry.REMEDY;
        }
        return detail.contains(FailureText.CLIENT_CERTIFICATE) ? " (--cert and --cert-key)" : "";
    }
}
