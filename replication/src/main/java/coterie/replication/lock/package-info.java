/**
 * Locks that run out unless their holder renews them, each with a token that only grows.
 *
 * <p>Read {@link coterie.replication.lock.LockRequest} and {@link
 * coterie.replication.lock.LockOutcome}, what may be asked and how it ends; {@code LockState}, what
 * the lock's strong key holds; {@code Attempt}, the rules; and {@link
 * coterie.replication.lock.Locks}, which carries requests out. A lock is nothing but a strong key
 * that is read, and changed on the condition that it is as it was read. Nothing here knows of
 * registers, replicas or HTTP.
 */
@NullMarked
package coterie.replication.lock;

import org.jspecify.annotations.NullMarked;
