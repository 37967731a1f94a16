/** Tests of TLS, proxies, name resolution and connection limits. */
@NullMarked
package coterie.cli.endtoend.network;

import org.jspecify.annotations.NullMarked;
