/**
 * The Java client. Start with {@link Coterie}. {@link Bucket} accesses ordinary keys, and {@link
 * StrongBucket} and {@link Transaction} access strong keys. The client depends only on the HTTP
 * API, not on server code.
 */
@NullMarked
package coterie.client;

import org.jspecify.annotations.NullMarked;
