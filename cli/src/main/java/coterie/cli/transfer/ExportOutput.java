package coterie.cli.transfer;

import coterie.ring.Key;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The destination of a bucket's exported lines. Keys are percent-encoded, as in the API.
 *
 * @param lines receives each line with its line break
 * @param after the key after which the export starts, or null
 * @param onPage receives the position after which the export would continue, if it has advanced
 * @param onDeleted receives each listed key that has no value
 */
record ExportOutput(
        Consumer<byte[]> lines,
        @Nullable String after,
        Consumer<@Nullable String> onPage,
        Consumer<Key> onDeleted) {}
