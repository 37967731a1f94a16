package coterie.cluster.shard;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.message.PeerReply;
import org.jspecify.annotations.Nullable;

/**
 * The failure of a request to a peer.
 *
 * @param rejection null if the peer did not reject the request, in which case it may have taken
 *     effect
 */
public record CallFailure(ReplicaState state, PeerReply.@Nullable Refused rejection) {}
