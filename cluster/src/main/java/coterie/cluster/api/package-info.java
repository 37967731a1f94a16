/**
 * The store's client requests and their results.
 *
 * <p>Start with {@link coterie.cluster.api.KeyValueStore}, {@link coterie.cluster.api.GetRequest}
 * and {@link coterie.cluster.api.PutRequest} with their outcomes. {@link
 * coterie.cluster.bucket.QuorumSpec} and {@link coterie.cluster.bucket.Quorum} define how many
 * replicas must respond. The package consists of values, and is independent of replicas, messages
 * and HTTP.
 */
@NullMarked
package coterie.cluster.api;

import org.jspecify.annotations.NullMarked;
