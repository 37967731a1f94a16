/**
 * Transactions and snapshot reads over strong keys, by two-phase commit whose decision is itself a
 * strong key.
 *
 * <p>{@link coterie.replication.strong.transaction.TransactionCoordinator} is the coordinator, and
 * {@link coterie.replication.strong.transaction.TransactionRecord} its decision. {@link
 * coterie.replication.strong.transaction.IntentResolver} handles other requests for a key that a
 * transaction holds. The package is independent of replicas and HTTP.
 */
@NullMarked
package coterie.replication.strong.transaction;

import org.jspecify.annotations.NullMarked;
