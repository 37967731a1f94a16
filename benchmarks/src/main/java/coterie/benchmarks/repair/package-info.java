/**
 * Benchmarks of anti-entropy repair in isolation. {@code ./coterie bench exchange} counts the
 * traffic between two replicas, and {@code ./coterie bench upkeep} measures what Merkle trees add
 * to a write.
 *
 * <p>In reading order: {@link coterie.benchmarks.repair.TwoReplicas} runs two whole nodes in one
 * thread and in {@link coterie.storage.testkit.VirtualTime}. A {@link
 * coterie.benchmarks.repair.CountingTransport} counts their messages, and {@link
 * coterie.benchmarks.repair.RepairRoundCost} is the result of one round. {@link
 * coterie.benchmarks.repair.TreeMaintenanceTrial} writes to a real shard and repeats only the tree
 * updates.
 *
 * <p>This package must not depend on the steps of the repair protocol. It sees only message types
 * and stored records.
 */
@NullMarked
package coterie.benchmarks.repair;

import org.jspecify.annotations.NullMarked;
