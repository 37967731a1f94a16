/**
 * Asks every member to confirm something. Changes of a bucket's quorums rest on these proofs, so
 * that reads keep overlapping writes.
 */
@NullMarked
package coterie.node.barrier;

import org.jspecify.annotations.NullMarked;
