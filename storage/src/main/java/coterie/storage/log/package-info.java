/**
 * The commit log: numbered entries in preallocated, recycled segments, so that a sync has to write
 * only the entry.
 *
 * <p>Start with {@link coterie.storage.log.CommitLog}. {@link coterie.storage.log.LogTail} is what
 * start-up recovers, {@link coterie.storage.log.Segment} stores the entries, and {@link
 * EntryHeader} frames them. This package does not access files or interpret entries.
 */
@NullMarked
package coterie.storage.log;

import org.jspecify.annotations.NullMarked;
