/**
 * Checks a live cluster from the outside. {@code Canary} generates the load, {@code ChainChecker}
 * checks each response, and {@code VerificationResults} holds the results. {@code HistoryRecorder}
 * writes the operations for an outside checker. This package depends only on the Java client.
 */
@NullMarked
package coterie.verify;

import org.jspecify.annotations.NullMarked;
