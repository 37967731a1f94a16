/**
 * The commit log: numbered entries in preallocated, recycled segments, so that a sync has to write
 * only the entry.
 *
 * <p>Start with {@link coterie.storage.log.CommitLog}. {@link coterie.storage.log.LogTail} is what
 * start-up recovers, {@link coterie.storage.log.Segment} stores the entries, and {@link
 * EntryHeader} frames them. This package does not access files or interpret entries.
 *
 * <p>A shard releases all but 64 MiB of the spare segments of its {@code CommitLog} before it
 * rejects a write for lack of space, and all but 16 MiB after 90 seconds without heavy writes. If
 * the {@code LogMark} itself is lost in a crash, the log counts as incomplete.
 */
@NullMarked
package coterie.storage.log;

import org.jspecify.annotations.NullMarked;
