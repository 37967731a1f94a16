/**
 * Transactions and snapshot reads over strong keys, by two-phase commit whose decision is itself a
 * strong key.
 *
 * <p>{@link coterie.features.strong.transaction.TransactionCoordinator} is the coordinator, and
 * {@link coterie.features.strong.transaction.TransactionRecord} its decision. {@link
 * coterie.features.strong.transaction.IntentResolver} handles other requests for a key that a
 * transaction holds. The package is independent of replicas and HTTP.
 *
 * <p>{@code TransactionCoordinator} writes intents only after the record is open. It never repeats
 * a step without a response, and sends none after the deadline, but starts a new attempt instead.
 * With more than eight keys, the first two retries wait only at the keys that were held. A {@code
 * TransactionRecord} also records rejections, and expires only when no key has its intent. If the
 * record does not name an intent's attempt, {@code IntentResolver} reads the key again.
 */
@NullMarked
package coterie.features.strong.transaction;

import org.jspecify.annotations.NullMarked;
