/**
 * Parses the sizes and durations that users type in settings, commands and requests, detects
 * encodings and invisible characters, and suggests corrections for misspelt names.
 */
@NullMarked
package coterie.text;

import org.jspecify.annotations.NullMarked;
