/**
 * TLS certificates and access tokens: {@code Certificates}, {@code CertificateRenewal} and {@code
 * Tokens}. This package does not depend on routes or settings.
 */
@NullMarked
package coterie.security;

import org.jspecify.annotations.NullMarked;
