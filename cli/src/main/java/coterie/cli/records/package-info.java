/** Reads and writes records: JSON and CSV input, export lines and batch lines. */
@NullMarked
package coterie.cli.records;

import org.jspecify.annotations.NullMarked;
