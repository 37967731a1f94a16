/**
 * TLS certificates and access tokens: {@code Certificates}, {@code CertificateReloader} and {@code
 * AccessTokens}. This package does not depend on routes or settings.
 */
@NullMarked
package coterie.security;

import org.jspecify.annotations.NullMarked;
