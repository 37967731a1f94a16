/**
 * Who is who: {@link Certificates} and their {@link CertificateRenewal}, and {@link Tokens}. It
 * knows no routes and no settings.
 */
@NullMarked
package coterie.security;

import org.jspecify.annotations.NullMarked;
