package coterie.client.internal;

import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.ProtocolException;
import java.net.UnknownHostException;
import java.net.http.HttpConnectTimeoutException;
import java.nio.channels.UnresolvedAddressException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Describes for the user why a node did not respond. The JDK's own messages describe its internals.
 */
public final class FailureText {

    // The CLI adds advice to a description that contains one of these phrases.
    public static final String UNTRUSTED_CA = "not issued by a trusted CA";
    public static final String EXPIRED_CERTIFICATE = "the node's certificate has expired";
    public static final String CLIENT_CERTIFICATE = "a client certificate";

    private static final String OTHER_TLS_FAILURE =
            "the TLS connection failed; check that this is the client port, and uses TLS";

    private FailureText() {}

    public static String of(String url, Throwable failure) {
        if (failure instanceof ForeignResponseException) {
            return String.valueOf(failure.getMessage());
        }
        if (causedBy(failure, UnresolvedAddressException.class)
                || causedBy(failure, UnknownHostException.class)) {
            return "unknown host";
        }
        if (causedBy(failure, HttpConnectTimeoutException.class)) {
            return "no connection in time";
        }
        if (causedBy(failure, TimeoutException.class)) {
            return "no response in time";
        }
        if (causedBy(failure, NoRouteToHostException.class)
                || messageContains(failure, "unreachable")) {
            return "no route to the host";
        }
        if (causedBy(failure, ConnectException.class)) {
            return "Connection refused";
        }
        if (causedBy(failure, SSLException.class)) {
            return describeTlsFailure(failure);
        }
        if (causedBy(failure, ProtocolException.class)) {
            return "the response is not HTTP; check the port, and whether it needs https://";
        }
        return "the connection was closed before the response was complete; the node may have"
                + (url.startsWith("https:")
                        ? " stopped, or may require " + CLIENT_CERTIFICATE
                        : " stopped, or may require https://");
    }

    /**
     * Whether the two sides' TLS settings conflict. Other TLS failures also occur when a node
     * stops.
     */
    public static boolean isTlsMismatch(Throwable failure) {
        return causedBy(failure, SSLException.class)
                && !describeTlsFailure(failure).equals(OTHER_TLS_FAILURE);
    }

    private static String describeTlsFailure(Throwable failure) {
        if (causedBy(failure, CertificateExpiredException.class)) {
            return EXPIRED_CERTIFICATE;
        }
        if (causedBy(failure, CertificateNotYetValidException.class)) {
            return "the node's certificate is not valid yet; check the clocks";
        }
        if (causedBy(failure, CertPathBuilderException.class)
                || causedBy(failure, CertPathValidatorException.class)) {
            return "the node's certificate is " + UNTRUSTED_CA;
        }
        if (causedBy(failure, CertificateException.class)) {
            return messageContains(failure, "No subject alternative")
                            || messageContains(failure, "No name matching")
                    ? "the node's certificate is not valid for this host name"
                    : "the node's certificate is not valid for a TLS server";
        }
        if (messageContains(failure, "plaintext") || messageContains(failure, "record version")) {
            return "this port does not use TLS; use http://";
        }
        return messageContains(failure, "certificate") || messageContains(failure, "unknown_ca")
                ? "the node requires " + CLIENT_CERTIFICATE + " from a CA that it trusts"
                : OTHER_TLS_FAILURE;
    }

    public static boolean causedBy(@Nullable Throwable failure, Class<?> type) {
        return failure != null && (type.isInstance(failure) || causedBy(failure.getCause(), type));
    }

    /** The JDK has no exception types for these causes. */
    private static boolean messageContains(@Nullable Throwable failure, String text) {
        return failure != null
                && (String.valueOf(failure.getMessage()).contains(text)
                        || messageContains(failure.getCause(), text));
    }
}
