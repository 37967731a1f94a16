/**
 * Imports JSON lines into a bucket. Start with {@code BucketImport}.
 *
 * <p>{@code WholeKeyImport} has a key stored by one {@code CoordinatedWrite.Restore}, which gives
 * all its values new dots in one commit. That write never adds to a value that its context does not
 * cover, so a retry cannot grow the key.
 *
 * <p>Two imports of the same data may run at once, because {@code ImportedLine} reads back what it
 * wrote, and merges equal siblings. {@code MapImport} gives identical imports of a map the same
 * request id, so that its counters count once.
 */
@NullMarked
package coterie.cli.transfer.lines;

import org.jspecify.annotations.NullMarked;
