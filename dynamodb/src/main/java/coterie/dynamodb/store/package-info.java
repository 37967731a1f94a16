/**
 * Keeps tables, items and indexes in strong keys. Read {@code Scope}, {@code WritePlan}, {@code
 * ItemWriter} and {@code PageReader} first.
 *
 * <p>Each object belongs to one {@code Loop}, and futures complete only there. So nothing needs a
 * lock, and simulations are deterministic.
 *
 * <p>{@code ItemWriter} applies up to 64 waiting requests to one read of an item. An unconditional
 * put or delete in a table without indexes skips the read. Replaced index entries are deleted after
 * the response, and all entries stay after an unknown outcome. {@code ItemTransaction} takes the
 * same steps, and writes its items in one native transaction.
 *
 * <p>{@code JobRunner} runs on the first reachable primary of the jobs. For {@code LossRecovery}, a
 * table's description records the last accepted loss after which its indexes were rebuilt. A node
 * that knows of a later loss treats them as incomplete, until each has been backfilled under a new
 * id.
 *
 * <p>{@code ItemCounter} scans at most four tables at a time. Writes maintain no counters.
 */
@NullMarked
package coterie.dynamodb.store;

import org.jspecify.annotations.NullMarked;
