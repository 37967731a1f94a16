/**
 * Locks that expire unless their holder renews them, with increasing fencing tokens.
 *
 * <p>{@link coterie.features.strong.lock.LockRequest} and {@link
 * coterie.features.strong.lock.LockOutcome} are the API. {@link
 * coterie.features.strong.lock.LockState} is the value of a lock's strong key, {@link
 * coterie.features.strong.lock.LockAttempt} has the rules, and {@link
 * coterie.features.strong.lock.Locks} executes requests. {@link
 * coterie.features.strong.lock.LockRemover} deletes unused locks. A lock is only a strong key that
 * is read and then changed by compare-and-set. The package is independent of registers, replicas
 * and HTTP.
 *
 * <p>{@code LockRemover} removes only locks that have been unchanged for at least two hours on the
 * monotonic clock, which is twice the longest time to live. To acquire a lock without a record,
 * {@code LockAttempt} stores a placeholder, reads the highest token of all removed locks, and
 * replaces the placeholder with the next token. If the lock is acquired and removed again in
 * between, the placeholder's version is gone, and the acquisition starts again.
 */
@NullMarked
package coterie.features.strong.lock;

import org.jspecify.annotations.NullMarked;
