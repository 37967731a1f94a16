/**
 * Checks a live cluster from the outside. {@code Canary} generates the load, {@code ChainChecker}
 * checks each response, and {@code VerificationResults} holds the results. This package depends
 * only on the Java client.
 */
@NullMarked
package coterie.verify;

import org.jspecify.annotations.NullMarked;
