package coterie.features.strong.register;

import org.jspecify.annotations.Nullable;

/**
 * A message of the register simulation. It may arrive late, twice or never.
 *
 * @param epoch the sender's epoch
 * @param request the request that is sent or replied to; null for a fetch
 * @param reply null if this message is the request
 * @param attachment the {@link QuorumRead} that awaits the reply, or the payload of a fetch; null
 *     for the key's proposer
 */
record SimulatedMessage(
        Kind kind,
        int from,
        int to,
        int epoch,
        String key,
        @Nullable AcceptorRequest request,
        @Nullable AcceptorReply reply,
        @Nullable Object attachment) {

    /** The type by which schedules select messages. */
    enum Kind {
        PREPARE,
        PROMISE,
        ACCEPT,
        VOTED,
        READ,
        READ_REPLY,
        COPY,
        FETCH,
        FETCH_REPLY,
        PURGE_CHECK,
        PURGE_CHECK_REPLY,
        PURGE
    }

    static Kind kindOf(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Read _ -> Kind.READ;
            case AcceptorRequest.Prepare _ -> Kind.PREPARE;
            case AcceptorRequest.Accept _ -> Kind.ACCEPT;
            case AcceptorRequest.Copy _ -> Kind.COPY;
            case AcceptorRequest.CheckTombstone _ -> Kind.PURGE_CHECK;
            case AcceptorRequest.PurgeTombstone _ -> Kind.PURGE;
        };
    }

    static Kind kindOfReplyTo(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Read _ -> Kind.READ_REPLY;
            case AcceptorRequest.Prepare _ -> Kind.PROMISE;
            case AcceptorRequest.Accept _ -> Kind.VOTED;
            case AcceptorRequest.Copy _,
                    AcceptorRequest.CheckTombstone _,
                    AcceptorRequest.PurgeTombstone _ ->
                    Kind.PURGE_CHECK_REPLY;
        };
    }
}
