/**
 * Keeps a node's requests within its heap. Whatever holds a large record, body or message first
 * reserves its {@link coterie.storage.memory.HeapCost} in a {@link coterie.storage.memory.Quota} of
 * the {@link coterie.storage.memory.NodeMemory}, and releases it afterwards.
 *
 * <p>The size of a record is known only once it has been read. The thread that reads it therefore
 * reserves it in the same step, or drops it, so each thread holds at most one uncounted record.
 *
 * <p>Like the quotas, a {@link coterie.storage.memory.BatchingMailbox} is shared between threads.
 */
@NullMarked
package coterie.storage.memory;

import org.jspecify.annotations.NullMarked;
