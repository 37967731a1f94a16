/**
 * A bucket's settings, and the quorum that a request derives from them. Start with {@code
 * BucketProperties} and {@code QuorumSpec}.
 */
@NullMarked
package coterie.cluster.bucket;

import org.jspecify.annotations.NullMarked;
