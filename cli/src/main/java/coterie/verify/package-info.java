/**
 * Checks a live cluster from the outside. {@code Canary} generates the load, {@code ChainChecker}
 * checks each response, and {@code VerificationResults} holds the results. {@code HistoryRecorder}
 * writes the operations for an outside checker. It reaches the cluster only through the Java
 * client.
 *
 * <p>With {@code --changes}, a {@code FeedCopy} must end equal to the bucket. With {@code --maps},
 * {@code MapChecker} checks that each increment counts once, and that additions and removals are
 * kept. With {@code --plain}, {@code PlainClient} checks writes, overwrites, deletes, touches and
 * listings within one region, and skips responses that are partial or name a fallback.
 */
@NullMarked
package coterie.verify;

import org.jspecify.annotations.NullMarked;
