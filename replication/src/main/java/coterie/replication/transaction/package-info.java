/**
 * Transactions and snapshots over strong keys: two-phase commit whose decision is a strong key
 * itself.
 *
 * <p>Read {@code Transaction}, the coordinator; {@code TransactionRecord}, its decision; and {@code
 * Intents}, what others do at a key that it holds. Nothing here knows of replicas or HTTP.
 */
@NullMarked
package coterie.replication.transaction;

import org.jspecify.annotations.NullMarked;
