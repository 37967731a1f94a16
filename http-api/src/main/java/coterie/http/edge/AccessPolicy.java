package coterie.http.edge;

import coterie.security.Secrets;

/**
 * The settings that decide how callers authenticate.
 *
 * @param localHostsOnly whether a public name in the Host header is rejected
 * @param takesCertificates whether clients may authenticate with a certificate
 */
public record AccessPolicy(Secrets rootTokens, boolean localHostsOnly, boolean takesCertificates) {}
