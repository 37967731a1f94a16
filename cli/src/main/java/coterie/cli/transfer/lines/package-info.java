/**
 * Imports JSON lines into a bucket. Start with {@code BucketImport}.
 *
 * <p>The node decides whether an ordinary key has to be written, and replaces it in one commit: see
 * {@code KeyImport}. This package reads the file, finds repeated keys, and sends the lines.
 */
@NullMarked
package coterie.cli.transfer.lines;

import org.jspecify.annotations.NullMarked;
