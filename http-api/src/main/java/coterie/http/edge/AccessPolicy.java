package coterie.http.edge;

import coterie.security.AccessKeys;
import coterie.security.Secrets;
import java.util.Collection;

/**
 * The settings that decide how callers authenticate.
 *
 * @param acceptsCertificates whether clients may authenticate with a certificate
 */
public record AccessPolicy(
        Secrets rootTokens, HostCheck hosts, boolean acceptsCertificates, AccessKeys accessKeys) {

    /** Returns a policy that also accepts these names in the Host header. */
    public AccessPolicy withHostNames(Collection<String> names) {
        return new AccessPolicy(
                rootTokens, hosts.withNames(names), acceptsCertificates, accessKeys);
    }
}
