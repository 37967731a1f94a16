/**
 * The store's client requests and their results.
 *
 * <p>Start with {@link coterie.replication.api.KeyValueStore}, {@link
 * coterie.replication.api.GetRequest} and {@link coterie.replication.api.PutRequest} with their
 * outcomes. {@link coterie.replication.api.QuorumSpec} and {@link coterie.replication.api.Quorum}
 * define how many replicas must respond. The package consists of values, and is independent of
 * replicas, messages and HTTP.
 */
@NullMarked
package coterie.replication.api;

import org.jspecify.annotations.NullMarked;
