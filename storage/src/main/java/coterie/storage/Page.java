package coterie.storage;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of one bounded step through a table.
 *
 * @param resumeAfter where the next step begins, or null at the end. It lies after the last entry
 *     if the step skipped rows there
 * @param <E> an entry
 * @param <C> a position in the table
 */
public record Page<E, C>(List<E> entries, @Nullable C resumeAfter) {}
