package coterie.security;

import coterie.ring.NodeId;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** When a certificate in a file stops being valid. */
public record CertificateExpiry(Path file, Instant time) {
    public static final String REMEDY =
            "If 'coterie setup' created it, run 'rm DIR/*/node.pem && coterie setup DIR --renew',"
                    + " and copy the files to the hosts. See docs/production.md#renew-the-certificates.";

    private static final int WARNING_DAYS = 30;

    /**
     * The first expiry in a chain that begins with its leaf. Bundles keep obsolete issuers, which
     * must not hide the others, so an issuer that has already expired is ignored.
     */
    static CertificateExpiry of(Path file, List<X509Certificate> chain) {
        Instant first = chain.getFirst().getNotAfter().toInstant();
        for (X509Certificate certificate : chain) {
            Instant end = certificate.getNotAfter().toInstant();
            if (end.isBefore(first) && end.isAfter(Instant.now())) {
                first = end;
            }
        }
        return new CertificateExpiry(file, first);
    }

    /** The text changes once a day until the certificate has expired. */
    public Optional<String> warning(NodeId node, Instant now) {
        long days = Duration.between(now, time).toDays() + 1;
        if (days > WARNING_DAYS) {
            return Optional.empty();
        }
        String state =
                now.isAfter(time)
                        ? "expired"
                        : "expires within " + (days == 1 ? "a day," : days + " days,");
        return Optional.of(
                "A certificate in %s of %s %s at %s. %s"
                        .formatted(file, node, state, time, REMEDY));
    }
}
