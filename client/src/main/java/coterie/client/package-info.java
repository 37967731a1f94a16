/**
 * The Java client. Begin at {@link Coterie}; {@link Bucket} has ordinary keys, {@link StrongBucket}
 * and {@link Transaction} strong ones. It knows the HTTP API and nothing of the server.
 */
@NullMarked
package coterie.client;

import org.jspecify.annotations.NullMarked;
