package coterie.http.edge;

import coterie.security.AccessKeys;
import coterie.security.Secrets;

/**
 * The settings that decide how callers authenticate.
 *
 * @param localHostsOnly whether a public name in the Host header is rejected
 * @param acceptsCertificates whether clients may authenticate with a certificate
 */
public record AccessPolicy(
        Secrets rootTokens,
        boolean localHostsOnly,
        boolean acceptsCertificates,
        AccessKeys accessKeys) {

    /** A policy without access keys. */
    public AccessPolicy(Secrets rootTokens, boolean localHostsOnly, boolean acceptsCertificates) {
        this(rootTokens, localHostsOnly, acceptsCertificates, new AccessKeys(Secrets.NONE));
    }
}
