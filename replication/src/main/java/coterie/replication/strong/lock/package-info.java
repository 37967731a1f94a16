/**
 * Locks that expire unless their holder renews them, with increasing fencing tokens.
 *
 * <p>{@link coterie.replication.strong.lock.LockRequest} and {@link
 * coterie.replication.strong.lock.LockOutcome} are the API. {@link
 * coterie.replication.strong.lock.LockState} is the value of a lock's strong key, {@link
 * coterie.replication.strong.lock.LockAttempt} has the rules, and {@link
 * coterie.replication.strong.lock.Locks} executes requests. {@link
 * coterie.replication.strong.lock.LockRemover} deletes unused locks. A lock is only a strong key
 * that is read and then changed by compare-and-set. The package is independent of registers,
 * replicas and HTTP.
 */
@NullMarked
package coterie.replication.strong.lock;

import org.jspecify.annotations.NullMarked;
