package coterie.replication.strong.register;

import org.jspecify.annotations.Nullable;

/**
 * A message of the simulation. It may arrive late, twice or never.
 *
 * @param epoch by which the sender went
 * @param request which is asked, or answered
 * @param answer null where this is the request itself
 * @param asker what the answer is for: a {@link QuorumRead}, or null for the key's proposer
 */
record Letter(
        Kind kind,
        int from,
        int to,
        int epoch,
        String key,
        @Nullable AcceptorRequest request,
        @Nullable AcceptorReply answer,
        @Nullable Object asker) {

    /** What it is about, for those who choose among letters. */
    enum Kind {
        PREPARE,
        PROMISE,
        ACCEPT,
        VOTED,
        READ,
        KNOWN,
        COPY,
        FETCH,
        FETCHED,
        HOLD,
        HOLDS,
        DROP
    }

    static Kind kindOf(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Read _ -> Kind.READ;
            case AcceptorRequest.Prepare _ -> Kind.PREPARE;
            case AcceptorRequest.Accept _ -> Kind.ACCEPT;
            case AcceptorRequest.Copy _ -> Kind.COPY;
            case AcceptorRequest.Hold _ -> Kind.HOLD;
            case AcceptorRequest.Drop _ -> Kind.DROP;
        };
    }

    static Kind kindOfAnswerTo(AcceptorRequest request) {
        return switch (request) {
            case AcceptorRequest.Read _ -> Kind.KNOWN;
            case AcceptorRequest.Prepare _ -> Kind.PROMISE;
            case AcceptorRequest.Accept _ -> Kind.VOTED;
            case AcceptorRequest.Copy _, AcceptorRequest.Hold _, AcceptorRequest.Drop _ ->
                    Kind.HOLDS;
        };
    }
}
