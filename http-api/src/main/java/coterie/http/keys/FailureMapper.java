package coterie.http.keys;

import coterie.cluster.api.Failure;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.bucket.BucketProperties;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.ring.Key;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.Change;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Maps a node's {@link Failure}s to the problem documents that clients receive. */
final class FailureMapper {

    private static final String SIBLING_ADVICE =
            "read, merge, and write with the context; or replace them with Coterie-Overwrite: true"
                    + " (--overwrite), or with the bucket property overwrite";

    private static final String ID_ADVICE =
            "space is freed after about half an hour if all members are up, and ids do not block updates without one";

    private FailureMapper() {}

    /**
     * @param isWrite whether the request was a write, whose problem also reports its outcome
     */
    static Problem problem(Failure failure, boolean isWrite) {
        return switch (failure) {
            case Failure.QuorumNotMet notMet when notMet.isOverload() -> Problem.overloaded();
            case Failure.QuorumNotMet notMet -> quorumNotMet(notMet, isWrite);
            case Failure.InvalidQuorum invalid -> invalidQuorum(invalid);
            case Failure.Overloaded _ -> Problem.overloaded();
            case Failure.StorageFull _ ->
                    Problem.of(
                            ProblemCode.INSUFFICIENT_STORAGE,
                            "too many replicas have a full disk: nothing was written;"
                                    + " delete data or add disk space");
            case Failure.NotReady notReady -> notReady(notReady.reason(), isWrite);
            case Failure.NoLease noLease ->
                    notReady(describe(noLease) + (isWrite ? "; nothing was written" : ""), isWrite);
            case Failure.Contended contention -> contended(contention.key(), isWrite);
            case Failure.UnknownMember unknown ->
                    Problem.notFound("there is no member '" + unknown.node() + "' in this cluster");
        };
    }

    private static Problem notReady(String reason, boolean isWrite) {
        return isWrite
                ? Problem.notReady(reason).with("outcome", "not-applied")
                : Problem.notReady(reason);
    }

    private static String describe(Failure.NoLease noLease) {
        if (noLease.unreachableVoters().isEmpty()) {
            return "the ring lease of "
                    + noLease.node()
                    + " has expired, because the voters have not renewed it in time. They may be overloaded,"
                    + " unreachable or electing a leader: try again, or try another node";
        }
        return "the ring lease of "
                + noLease.node()
                + " has expired because it cannot reach the voters "
                + noLease.unreachableVoters()
                + ": restore a majority, try another node, or use a sloppy quorum with"
                + " 'Coterie-Quorum: sloppy' or --quorum sloppy";
    }

    /**
     * Maps the failure of a session request. A lost ring lease is reported as a missed quorum, so
     * that a partitioned node gives the same advice before and after its lease expires.
     */
    static Problem sessionProblem(Failure failure, int majority, boolean isWrite) {
        Failure reported =
                failure instanceof Failure.NoLease noLease
                        ? new Failure.QuorumNotMet(
                                        majority, 0, List.of(), Failure.Outcome.NOTHING_DONE)
                                .withExpiredLease(noLease.node())
                        : failure;
        Problem problem = problem(reported, isWrite);
        return reported instanceof Failure.QuorumNotMet
                ? problem.withAdvice(
                        "a session requires a majority of the key's primaries: try another node."
                                + " To give up the session, retry without"
                                + " Coterie-Consistency and with Coterie-Quorum: sloppy, and send"
                                + " Coterie-Context to avoid older values of this key")
                : problem;
    }

    private static Problem contended(Key key, boolean isWrite) {
        Problem problem =
                Problem.of(
                                ProblemCode.CONTENDED,
                                "timed out waiting for '"
                                        + key
                                        + "', which other transactions held")
                        .withKey(key);
        return isWrite ? problem.with("outcome", "unknown") : problem;
    }

    private static Problem quorumNotMet(Failure.QuorumNotMet notMet, boolean isWrite) {
        Map<String, Object> states = new LinkedHashMap<>();
        for (Failure.ReplicaReport report : notMet.replicas()) {
            states.put(report.replica().toString(), report.state().apiName());
        }
        boolean unknown = notMet.outcome() == Failure.Outcome.UNKNOWN;
        String outcome = unknown ? "; the write may still take effect" : "; nothing was written";
        String detail =
                describeShortfall(notMet) + (isWrite ? outcome : "") + "; see 'coterie status'";
        Problem problem =
                Problem.of(ProblemCode.QUORUM_NOT_MET, detail)
                        .with("required", notMet.required())
                        .with("received", notMet.received())
                        .with("replicas", states);
        return isWrite ? problem.with("outcome", unknown ? "unknown" : "not-applied") : problem;
    }

    /**
     * A request fails as soon as its quorum is impossible. Healthy replicas may then not have
     * responded yet, so the number of responses would mislead.
     */
    private static String describeShortfall(Failure.QuorumNotMet notMet) {
        String causes =
                notMet.replicas().stream()
                        .map(FailureMapper::cause)
                        .filter(Objects::nonNull)
                        .collect(Collectors.joining(", "));
        if (notMet.hasLostData()) {
            return causes
                    + ", and no replica supplied it: restore, write or delete a lost key,"
                    + " or run 'coterie accept-loss'";
        }
        if (notMet.mayHaveLostData()) {
            return causes + ", so it is not known whether the key exists";
        }
        if (causes.isEmpty() && notMet.received() >= notMet.required()) {
            return "enough replicas responded, but they lack a write that the context names, or"
                    + " concurrent requests for the key interfered";
        }
        return notMet.required()
                + (notMet.required() == 1 ? " replica" : " replicas")
                + " must respond, but "
                + (causes.isEmpty() ? "only " + notMet.received() + " did" : causes);
    }

    private static @Nullable String cause(Failure.ReplicaReport report) {
        return switch (report.state()) {
            case OK, PENDING -> null;
            case TIMEOUT -> report.replica() + " timed out";
            case UNREACHABLE -> report.replica() + " is unreachable";
            case UNVERIFIED -> report.replica() + " is awaiting repair";
            case DATA_LOST -> report.replica() + " has lost data to corruption";
            case UNDECIDED -> report.replica() + " has damaged data, and is awaiting repair";
            case NO_LEASE -> report.replica() + " has no ring lease";
            case OVERLOADED -> report.replica() + " is overloaded";
            case FULL -> report.replica() + " has a full disk";
            case NOT_READY -> report.replica() + " is starting or stopping";
            case FAILED -> report.replica() + " failed";
        };
    }

    private static Problem invalidQuorum(Failure.InvalidQuorum invalid) {
        int n = invalid.n();
        BucketProperties defaults = BucketProperties.DEFAULT;
        int required = invalid.required() == null ? defaults.r().resolve(n) : invalid.required();
        return Problem.invalidQuorum(
                "N is "
                        + n
                        + " and R or W is "
                        + required
                        + ": N must be from 1 to "
                        + invalid.members()
                        + ", R and W from 1 to N",
                n,
                required,
                required,
                invalid.members());
    }

    /** Maps the coordinating replica's rejection of a write. */
    static Problem problem(Key key, Change.WriteRejection rejected, boolean isMapUpdate) {
        return switch (rejected) {
            case Change.WrongType _ ->
                    Problem.of(
                            ProblemCode.CONFLICT,
                            isMapUpdate
                                    ? "'"
                                            + key
                                            + "' has a plain value: delete it before you update it as a map"
                                    : "'"
                                            + key
                                            + "' is a map: update it with POST, or delete it first");
            case Change.TooManySiblings tooMany when isMapUpdate ->
                    mapTooLarge(key, tooMany.limit(), "entries");
            case Change.SiblingsTooLarge tooLarge when isMapUpdate ->
                    mapTooLarge(key, tooLarge.limitBytes(), "bytes");
            case Change.TooManySiblings tooMany ->
                    Problem.of(
                                    ProblemCode.TOO_MANY_SIBLINGS,
                                    "the key would have more than "
                                            + tooMany.limit()
                                            + " siblings: "
                                            + SIBLING_ADVICE)
                            .with("limit", tooMany.limit());
            case Change.SiblingsTooLarge tooLarge ->
                    Problem.of(
                                    ProblemCode.TOO_MANY_SIBLINGS,
                                    "the key's siblings would have more than "
                                            + tooLarge.limitBytes()
                                            + " bytes together: "
                                            + SIBLING_ADVICE)
                            .with("limit", tooLarge.limitBytes());

            case Change.Cancelled _ ->
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "a later attempt of this write to '"
                                    + key
                                    + "' has cancelled it; each new write needs a new id in Coterie-Attempt");
            case Change.IdInUse _ ->
                    Problem.of(
                            ProblemCode.ID_IN_USE,
                            isMapUpdate
                                    ? "an update of '"
                                            + key
                                            + "' with other changes or another expiry has already used the request id"
                                    : "a different write of '"
                                            + key
                                            + "' has already used the id in Coterie-Attempt");
            case Change.UnsafeResend _ ->
                    Problem.of(
                                    ProblemCode.CONFLICT,
                                    "it is not known whether an earlier attempt of this write to '"
                                            + key
                                            + "' has taken effect, so the resend could undo later writes; read the key")
                            .with("outcome", "unknown");
            case Change.CounterChanged _ ->
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "a counter of '"
                                    + key
                                    + "' has changed since the read of the context, and what that"
                                    + " read saw cannot be removed alone: read the map again");
            case Change.UnissuedDot _ ->
                    Problem.badRequest(
                            "Coterie-Context covers writes that the coordinating replica never"
                                    + " made: read the key again to get a context from this cluster");
        };
    }

    static Problem problem(Key key, Change.WriteRejection rejected, KeyWrite action) {
        if (action instanceof KeyWrite.Restore && rejected instanceof Change.TooManySiblings) {
            return Problem.of(
                    ProblemCode.CONFLICT,
                    "'" + key + "' has a value that the context does not cover");
        }
        Problem problem = problem(key, rejected, action instanceof KeyWrite.UpdateMap);
        if (!(action instanceof KeyWrite.UpdateMap(MapUpdate update))) {
            return problem;
        }
        if (rejected instanceof Change.SiblingsTooLarge(long limit) && limit != update.maxBytes()) {
            return Problem.of(
                            ProblemCode.TOO_MANY_SIBLINGS,
                            "the map '%s' would have more than %s bytes of request ids and removed counters"
                                    .formatted(key, limit))
                    .with("limit", limit)
                    .withAdvice(ID_ADVICE);
        }
        return rejected instanceof Change.TooManySiblings
                        && (update.receipt() != null || update.hasRequestId())
                ? problem.withAdvice("entries for request ids are counted separately")
                        .withAdvice(ID_ADVICE)
                : problem;
    }

    private static Problem mapTooLarge(Key key, long limit, String unit) {
        return Problem.of(
                        ProblemCode.TOO_MANY_SIBLINGS,
                        "the map '%s' would have more than %s %s: remove some entries, or use several keys"
                                .formatted(key, limit, unit))
                .with("limit", limit);
    }
}
