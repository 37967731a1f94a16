package coterie.replication.shard;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.transport.message.PeerReply;
import org.jspecify.annotations.Nullable;

/**
 * Why a request was not served.
 *
 * @param rejection null if the peer did not reject it, in which case it may have taken effect
 */
public record CallFailure(ReplicaState state, PeerReply.@Nullable Refused rejection) {}
