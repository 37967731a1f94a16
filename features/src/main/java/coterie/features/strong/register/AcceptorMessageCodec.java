package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.register.RegisterState;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes acceptor requests and replies. Each starts with a u8 kind.
 *
 * <p>Requests: 0 {@code Read}; 1 {@code Prepare} (ballot); 2 {@code Accept} (ballot, state, next
 * ballot); 3 {@code Copy} (ballot, state); 4 {@code CheckTombstone} (ballot); 5 {@code
 * PurgeTombstone} (ballot); 6 {@code Read} without the value.
 *
 * <p>Replies: 0 {@code CurrentState} (u8 flags with 1 for voted and 2 for complete, ballot, state);
 * 1 {@code Voted} (u8, 1 if the next ballot is promised); 2 {@code Refused} (ballot); 3 {@code
 * Confirmation} (u8, 1 if confirmed).
 */
public final class AcceptorMessageCodec {

    private static final int READ = 0;
    private static final int PREPARE = 1;
    private static final int ACCEPT = 2;
    private static final int COPY = 3;
    private static final int CHECK_TOMBSTONE = 4;
    private static final int PURGE_TOMBSTONE = 5;
    private static final int READ_WITHOUT_VALUE = 6;

    private static final int CURRENT_STATE = 0;
    private static final int VOTED = 1;
    private static final int REFUSED = 2;
    private static final int CONFIRMATION = 3;

    private static final int HAS_VOTED = 1;
    private static final int IS_COMPLETE = 2;
    private static final int TRUE = 1;

    private AcceptorMessageCodec() {}

    public static void encode(Output out, AcceptorRequest request) {
        switch (request) {
            case AcceptorRequest.Read.READ -> out.u8(READ);
            case AcceptorRequest.Read.WITHOUT_VALUE -> out.u8(READ_WITHOUT_VALUE);
            case AcceptorRequest.Prepare(Ballot ballot) -> encode(out, PREPARE, ballot);
            case AcceptorRequest.Accept(Ballot ballot, RegisterState state, Ballot next) -> {
                encode(out, ACCEPT, ballot);
                RegisterCodec.encode(out, state);
                RegisterCodec.encode(out, next);
            }
            case AcceptorRequest.Copy(Ballot ballot, RegisterState state) -> {
                encode(out, COPY, ballot);
                RegisterCodec.encode(out, state);
            }
            case AcceptorRequest.CheckTombstone(Ballot ballot) ->
                    encode(out, CHECK_TOMBSTONE, ballot);
            case AcceptorRequest.PurgeTombstone(Ballot ballot) ->
                    encode(out, PURGE_TOMBSTONE, ballot);
        }
    }

    private static void encode(Output out, int kind, Ballot ballot) {
        out.u8(kind);
        RegisterCodec.encode(out, ballot);
    }

    public static AcceptorRequest decodeRequest(Input in) throws MalformedException {
        int kind = in.u8();
        return switch (kind) {
            case READ -> AcceptorRequest.Read.READ;
            case READ_WITHOUT_VALUE -> AcceptorRequest.Read.WITHOUT_VALUE;
            case PREPARE -> new AcceptorRequest.Prepare(RegisterCodec.decodeBallot(in));
            case ACCEPT ->
                    new AcceptorRequest.Accept(
                            RegisterCodec.decodeBallot(in),
                            RegisterCodec.decodeState(in),
                            RegisterCodec.decodeBallot(in));
            case COPY ->
                    new AcceptorRequest.Copy(
                            RegisterCodec.decodeBallot(in), RegisterCodec.decodeState(in));
            case CHECK_TOMBSTONE ->
                    new AcceptorRequest.CheckTombstone(RegisterCodec.decodeBallot(in));
            case PURGE_TOMBSTONE ->
                    new AcceptorRequest.PurgeTombstone(RegisterCodec.decodeBallot(in));
            default -> throw new MalformedException("unknown acceptor request kind: " + kind);
        };
    }

    public static void encode(Output out, AcceptorReply reply) {
        switch (reply) {
            case AcceptorReply.CurrentState(
                            Ballot ballot,
                            boolean voted,
                            boolean isComplete,
                            RegisterState state) -> {
                out.u8(CURRENT_STATE);
                out.u8((voted ? HAS_VOTED : 0) | (isComplete ? IS_COMPLETE : 0));
                RegisterCodec.encode(out, ballot);
                RegisterCodec.encode(out, state);
            }
            case AcceptorReply.Voted(boolean nextPromised) -> {
                out.u8(VOTED);
                out.u8(nextPromised ? TRUE : 0);
            }
            case AcceptorReply.Refused(Ballot promised) -> encode(out, REFUSED, promised);
            case AcceptorReply.Confirmation(boolean isConfirmed) -> {
                out.u8(CONFIRMATION);
                out.u8(isConfirmed ? TRUE : 0);
            }
        }
    }

    /** Returns null for an unknown kind of reply, which a newer version may send. */
    public static @Nullable AcceptorReply decodeReply(Input in) throws MalformedException {
        return switch (in.u8()) {
            case CURRENT_STATE -> {
                int flags = in.u8();
                yield new AcceptorReply.CurrentState(
                        RegisterCodec.decodeBallot(in),
                        (flags & HAS_VOTED) != 0,
                        (flags & IS_COMPLETE) != 0,
                        RegisterCodec.decodeState(in));
            }
            case VOTED -> new AcceptorReply.Voted((in.u8() & TRUE) != 0);
            case REFUSED -> new AcceptorReply.Refused(RegisterCodec.decodeBallot(in));
            case CONFIRMATION -> new AcceptorReply.Confirmation((in.u8() & TRUE) != 0);
            default -> null;
        };
    }
}
