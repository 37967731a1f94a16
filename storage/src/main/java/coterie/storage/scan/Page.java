package coterie.storage.scan;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of a table scan.
 *
 * @param resumeAfter the position after which the next page begins, or null at the end. It is
 *     beyond the last entry if the scan skipped rows there
 * @param <E> the entry type
 * @param <C> the type of a position in the table
 */
public record Page<E, C>(List<E> entries, @Nullable C resumeAfter) {}
