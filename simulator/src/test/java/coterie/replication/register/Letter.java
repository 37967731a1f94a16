package coterie.replication.register;

import org.jspecify.annotations.Nullable;

/**
 * A message of the simulation. It may arrive late, twice or never.
 *
 * @param epoch by which the sender went
 * @param request which is asked, or answered
 * @param answer null where this is the request itself
 * @param asker what the answer is for: a {@link Reading}, or null for the key's proposer
 */
record Letter(
        Kind kind,
        int from,
        int to,
        int epoch,
        String key,
        @Nullable Question request,
        @Nullable Answer answer,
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

    static Kind kindOf(Question request) {
        return switch (request) {
            case Question.Read _ -> Kind.READ;
            case Question.Prepare _ -> Kind.PREPARE;
            case Question.Accept _ -> Kind.ACCEPT;
            case Question.Copy _ -> Kind.COPY;
            case Question.Hold _ -> Kind.HOLD;
            case Question.Drop _ -> Kind.DROP;
        };
    }

    static Kind kindOfAnswerTo(Question request) {
        return switch (request) {
            case Question.Read _ -> Kind.KNOWN;
            case Question.Prepare _ -> Kind.PROMISE;
            case Question.Accept _ -> Kind.VOTED;
            case Question.Copy _, Question.Hold _, Question.Drop _ -> Kind.HOLDS;
        };
    }
}
