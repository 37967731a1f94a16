package coterie.features.strong.register;

import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.api.StrongRequest.Change;
import coterie.cluster.message.OutcomeCodec;
import coterie.cluster.register.Condition;
import coterie.cluster.register.Count;
import coterie.cluster.register.FencingToken;
import coterie.cluster.register.Increment;
import coterie.cluster.register.Intent;
import coterie.cluster.register.Modification;
import coterie.cluster.register.RegisterCodec;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.ring.Epoch;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.codec.VersionCodec;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes requests for strong keys and their outcomes, in messages and in transaction
 * records.
 */
public final class StrongCodec {

    private static final int READ = 0;
    private static final int CHANGE = 1;
    private static final int INTEND = 2;
    private static final int RESOLVE = 3;
    private static final int INSPECT = 4;
    private static final int CHANGE_KEEPING_EXPIRY = 5;
    private static final int TOUCH = 6;
    private static final int INCREMENT = 7;
    private static final int INTEND_INCREMENT = 8;

    private static final int ALWAYS = 1;
    private static final int IF_ABSENT = 2;
    private static final int IF_UNCHANGED = 3;

    private static final int FOUND = 0;
    private static final int ABSENT = 1;
    private static final int CHANGED = 2;
    private static final int CONDITION_FAILED = 3;
    private static final int FAILED = 4;
    private static final int FENCED = 5;
    private static final int ID_IN_USE = 6;
    private static final int UNRESOLVED = 7;
    private static final int FOUND_WITH_SECRET = 8;
    private static final int INCREMENTED = 9;
    private static final int NOT_INCREMENTED = 10;

    private static final int PRESENT = 1;

    private StrongCodec() {}

    static void encode(Output out, StrongRequest.Action action) {
        switch (action) {
            case StrongRequest.Read _ -> out.u8(READ);
            case Change(
                            Condition condition,
                            Value value,
                            String id,
                            String expiryAsSent,
                            Modification modification) -> {
                out.u8(
                        switch (modification) {
                            case Modification.Simple.REPLACE -> CHANGE;
                            case Modification.Simple.KEEP_EXPIRY -> CHANGE_KEEPING_EXPIRY;
                            case Modification.Simple.TOUCH -> TOUCH;
                            case Increment _ -> INCREMENT;
                        });
                if (modification instanceof Increment increment) {
                    encode(out, increment);
                }
                encode(out, condition);
                VersionCodec.encode(out, value);
                out.text(Objects.requireNonNullElse(id, ""));
                if (value.hasExpiry()) {
                    out.text(expiryAsSent);
                }
            }
            case StrongRequest.PlaceIntent(
                            Intent intent,
                            Condition condition,
                            _,
                            Increment increment) -> {
                out.u8(increment == null ? INTEND : INTEND_INCREMENT);
                RegisterCodec.encode(out, intent);
                encode(out, condition);
                if (increment != null) {
                    encode(out, increment);
                }
            }
            case StrongRequest.ResolveIntent(Version attempt, boolean isCommitted) -> {
                out.u8(RESOLVE);
                RegisterCodec.encode(out, attempt);
                out.u8(isCommitted ? 1 : 0);
            }
            case StrongRequest.Inspect _ -> out.u8(INSPECT);
        }
    }

    public static void encode(Output out, Increment increment) {
        out.u64(increment.amount());
        out.u64(increment.minimum());
        out.u64(increment.maximum());
    }

    private static Increment decodeIncrement(Input in) throws MalformedException {
        return new Increment(in.u64(), in.u64(), in.u64());
    }

    private static void requireInitialValue(@Nullable Value value) throws MalformedException {
        if (!(value instanceof Content)) {
            throw new MalformedException("an increment has no initial value");
        }
    }

    public static void encode(Output out, Condition condition) {
        switch (condition) {
            case Condition.Always _ -> out.u8(ALWAYS);
            case Condition.Absent _ -> out.u8(IF_ABSENT);
            case Condition.Unchanged(Version version) -> {
                out.u8(IF_UNCHANGED);
                RegisterCodec.encode(out, version);
            }
        }
    }

    static StrongRequest.Action decodeAction(Input in) throws MalformedException {
        int kind = in.u8();
        return switch (kind) {
            case READ -> StrongRequest.Read.READ;
            case CHANGE -> decodeChange(in, Modification.REPLACE);
            case CHANGE_KEEPING_EXPIRY -> decodeChange(in, Modification.Simple.KEEP_EXPIRY);
            case TOUCH -> decodeChange(in, Modification.Simple.TOUCH);
            case INTEND ->
                    new StrongRequest.PlaceIntent(
                            RegisterCodec.decodeIntent(in), decodeCondition(in));
            case INCREMENT -> {
                Change change = decodeChange(in, decodeIncrement(in));
                requireInitialValue(change.value());
                yield change;
            }
            case INTEND_INCREMENT -> {
                Intent intent = RegisterCodec.decodeIntent(in);
                requireInitialValue(intent.newValue());
                yield new StrongRequest.PlaceIntent(
                        intent, decodeCondition(in), false, decodeIncrement(in));
            }
            case RESOLVE ->
                    new StrongRequest.ResolveIntent(RegisterCodec.decodeVersion(in), in.u8() != 0);
            case INSPECT -> StrongRequest.Inspect.INSPECT;
            default -> throw new MalformedException("unknown action kind: " + kind);
        };
    }

    private static Condition decodeCondition(Input in) throws MalformedException {
        int kind = in.u8();
        return switch (kind) {
            case ALWAYS -> Condition.Always.ALWAYS;
            case IF_ABSENT -> Condition.Absent.ABSENT;
            case IF_UNCHANGED -> new Condition.Unchanged(RegisterCodec.decodeVersion(in));
            default -> throw new MalformedException("unknown condition kind: " + kind);
        };
    }

    private static Change decodeChange(Input in, Modification modification)
            throws MalformedException {
        Condition condition = decodeCondition(in);
        Value value = VersionCodec.decodeValue(in);
        String id = in.text();
        return new Change(
                condition,
                value,
                id.isEmpty() ? null : id,
                value.hasExpiry() ? in.text() : "",
                modification);
    }

    public static void encode(Output out, StrongOutcome outcome) {
        switch (outcome) {
            case StrongOutcome.RawRegister(RegisterState state, Epoch epoch) -> {
                out.u8(UNRESOLVED);
                RegisterCodec.encode(out, state);
                out.varint(epoch.value());
            }
            case StrongOutcome.Found(Version version, Content content, _, long secret) -> {
                out.u8(secret == 0 ? FOUND : FOUND_WITH_SECRET);
                RegisterCodec.encode(out, version);
                VersionCodec.encode(out, content);
                if (secret != 0) {
                    out.u64(secret);
                }
            }
            case StrongOutcome.Absent _ -> out.u8(ABSENT);
            case StrongOutcome.IdInUse _ -> out.u8(ID_IN_USE);
            case StrongOutcome.Changed(Version version, Count count) -> {
                encode(out, count == null ? CHANGED : INCREMENTED, version);
                if (count != null) {
                    RegisterCodec.encode(out, count);
                }
            }
            case StrongOutcome.NotIncremented(Count current) -> {
                out.u8(NOT_INCREMENTED);
                out.u8(current == null ? 0 : PRESENT);
                if (current != null) {
                    RegisterCodec.encode(out, current);
                }
            }
            case StrongOutcome.ConditionFailed(Version currentVersion) ->
                    encode(out, CONDITION_FAILED, currentVersion);
            case StrongOutcome.Fenced(FencingToken recordedToken) -> {
                out.u8(FENCED);
                RegisterCodec.encode(out, recordedToken);
            }
            case Failure failure -> {
                out.u8(FAILED);
                OutcomeCodec.encode(failure, out);
            }
        }
    }

    private static void encode(Output out, int kind, @Nullable Version version) {
        out.u8(kind);
        out.u8(version == null ? 0 : PRESENT);
        if (version != null) {
            RegisterCodec.encode(out, version);
        }
    }

    /** Returns null for an outcome that only a newer version knows. */
    public static @Nullable StrongOutcome decodeOutcome(Input in) throws MalformedException {
        int kind = in.u8();
        return switch (kind) {
            case FOUND, FOUND_WITH_SECRET -> {
                Version version = RegisterCodec.decodeVersion(in);
                if (VersionCodec.decodeValue(in) instanceof Content content) {
                    yield new StrongOutcome.Found(
                            version, content, 0, kind == FOUND ? 0 : in.u64());
                }
                throw new MalformedException("FOUND outcome has a tombstone instead of a value");
            }
            case UNRESOLVED ->
                    new StrongOutcome.RawRegister(
                            RegisterCodec.decodeState(in), new Epoch(in.varint()));
            case ABSENT -> StrongOutcome.Absent.ABSENT;
            case ID_IN_USE -> StrongOutcome.IdInUse.ID_IN_USE;
            case CHANGED -> new StrongOutcome.Changed(decodeVersion(in));
            case INCREMENTED ->
                    new StrongOutcome.Changed(decodeVersion(in), RegisterCodec.decodeCount(in));
            case NOT_INCREMENTED ->
                    new StrongOutcome.NotIncremented(
                            in.u8() == PRESENT ? RegisterCodec.decodeCount(in) : null);
            case CONDITION_FAILED -> new StrongOutcome.ConditionFailed(decodeVersion(in));
            case FAILED -> OutcomeCodec.decode(in) instanceof Failure failure ? failure : null;
            case FENCED -> {
                FencingToken recordedToken = RegisterCodec.decodeFencingToken(in);
                if (recordedToken == null) {
                    throw new MalformedException("FENCED outcome has no fencing token");
                }
                yield new StrongOutcome.Fenced(recordedToken);
            }
            default -> null;
        };
    }

    private static @Nullable Version decodeVersion(Input in) throws MalformedException {
        return (in.u8() & PRESENT) != 0 ? RegisterCodec.decodeVersion(in) : null;
    }
}
