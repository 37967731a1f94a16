/**
 * Checks a live cluster from outside: the {@link Canary} makes the load, a {@link Chain} judges
 * each answer, and {@link Findings} hold the result. It knows only the Java client.
 */
@NullMarked
package coterie.verify;

import org.jspecify.annotations.NullMarked;
