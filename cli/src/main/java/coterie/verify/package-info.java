/**
 * Checks a live cluster from the outside. {@code Canary} generates the load, {@code Chain} checks
 * each response, and {@code Findings} holds the results. This package depends only on the Java
 * client.
 */
@NullMarked
package coterie.verify;

import org.jspecify.annotations.NullMarked;
