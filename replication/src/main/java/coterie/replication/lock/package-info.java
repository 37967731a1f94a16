/**
 * Locks that expire unless their holder renews them, with increasing fencing tokens.
 *
 * <p>{@link coterie.replication.lock.LockRequest} and {@link coterie.replication.lock.LockOutcome}
 * are the API. {@link coterie.replication.lock.LockState} is the value of a lock's strong key,
 * {@link coterie.replication.lock.LockAttempt} has the rules, and {@link
 * coterie.replication.lock.Locks} executes requests. A lock is only a strong key that is read and
 * then changed by compare-and-set. The package is independent of registers, replicas and HTTP.
 */
@NullMarked
package coterie.replication.lock;

import org.jspecify.annotations.NullMarked;
