package coterie.replication.strong.register;

import org.jspecify.annotations.Nullable;

/**
 * A message of the simulation. It may arrive late, twice or never.
 *
 * @param epoch by which the sender went
 * @param request which is asked, or answered
 * @param reply null where this is the request itself
 * @param attachment what the answer is for: a {@link QuorumRead}, or null for the key's proposer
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

    /** What it is about, for those who choose among letters. */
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
