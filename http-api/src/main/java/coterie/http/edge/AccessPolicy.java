package coterie.http.edge;

import coterie.security.AccessKeys;
import coterie.security.Secrets;
import java.util.Collection;
import java.util.Set;

/**
 * The settings that decide how callers authenticate.
 *
 * @param acceptsCertificates whether clients may authenticate with a certificate
 */
public record AccessPolicy(
        Secrets rootTokens, HostCheck hosts, boolean acceptsCertificates, AccessKeys accessKeys) {

    /** A policy without access keys or host names. */
    public AccessPolicy(Secrets rootTokens, boolean localHostsOnly, boolean acceptsCertificates) {
        this(
                rootTokens,
                new HostCheck(Set.of(), localHostsOnly),
                acceptsCertificates,
                new AccessKeys(Secrets.NONE));
    }

    /** Returns a policy that also accepts these names in the Host header. */
    public AccessPolicy withHostNames(Collection<String> names) {
        return new AccessPolicy(
                rootTokens, hosts.withNames(names), acceptsCertificates, accessKeys);
    }
}
