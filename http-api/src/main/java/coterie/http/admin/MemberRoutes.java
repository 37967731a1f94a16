package coterie.http.admin;

import coterie.cluster.membership.ClusterView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.document.PlanDocument;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.protocol.Json;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.Problem;
import coterie.http.protocol.ProblemCode;
import coterie.http.protocol.QueryParameters;
import coterie.http.protocol.RequestRejectedException;
import coterie.http.protocol.RequestTarget;
import coterie.node.status.RepairService;
import coterie.replication.repair.LossAcceptance;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Handles the endpoints that change the ring: {@code /v1/cluster/members/{id}}, {@code …/cancel},
 * {@code …/continue} and {@code …/accept-loss}.
 *
 * <p>Only the metadata log decides whether a change is accepted, because this node's metadata may
 * be stale. The local view is used only to check which members are reachable. Commands are tried on
 * it on a worker thread, because assigning the partitions of a large ring takes too long for an
 * event loop.
 */
public final class MemberRoutes {

    public static final int MAX_BODY_BYTES = 4_096;

    private static final String PREFIX = "/v1/cluster/members/";
    private static final String ALLOW_FEWER_REPLICAS = "allowFewerReplicas";
    private static final String ALLOW_BLOCKED = "allowBlocked";

    private final ClusterView cluster;
    private final MetadataProposer proposer;
    private final RepairService repair;

    public MemberRoutes(ClusterView cluster, MetadataProposer proposer, RepairService repair) {
        this.repair = repair;
        this.cluster = cluster;
        this.proposer = proposer;
    }

    /** Builds the plan document of an accepted change, and delivers it on any thread. */
    @FunctionalInterface
    private interface PlanBuilder {
        void build(ClusterMetadata after, Consumer<PlanDocument> onReady);
    }

    /**
     * The options common to all ring change requests.
     *
     * @param force overrides every safeguard, and so implies the two narrower options
     * @param without the members not to wait for
     */
    private record ChangeOptions(
            boolean force,
            boolean allowsFewerReplicas,
            boolean allowsBlocked,
            boolean dryRun,
            Set<NodeId> without,
            long timeoutNanos) {

        static ChangeOptions of(
                HttpExchange exchange, RequestTarget target, Set<String> allowedParameters) {
            QueryParameters parameters = target.parseAllowedParameters(allowedParameters);
            boolean force = parameters.flag("force");
            return new ChangeOptions(
                    force,
                    parameters.flag(ALLOW_FEWER_REPLICAS) || force,
                    parameters.flag(ALLOW_BLOCKED) || force,
                    parameters.flag("dryRun"),
                    members(parameters.text("without")),
                    HeaderValues.timeoutNanos(exchange.headers()));
        }

        private static Set<NodeId> members(@Nullable String names) {
            return names == null ? Set.of() : new TreeSet<>(parseMemberIds(names));
        }
    }

    /** The change requested for the member named in the path. */
    @FunctionalInterface
    private interface MemberChange {
        RingChange of(NodeId id, byte[] body, ChangeOptions options);
    }

    /** Makes a member hand over its partitions and leave the cluster. */
    public void leave(HttpExchange exchange, RequestTarget target) {
        changeMembers(
                exchange,
                target,
                Set.of("force", ALLOW_FEWER_REPLICAS, "dryRun", "without"),
                (id, body, options) -> {
                    rejectBody(body, "leave");
                    return new RingChange.Leave(id, options.allowsFewerReplicas());
                });
    }

    /** Removes a dead member, and abandons its data. */
    public void remove(HttpExchange exchange, RequestTarget target) {
        changeMembers(
                exchange,
                target,
                Set.of("force", ALLOW_FEWER_REPLICAS, ALLOW_BLOCKED, "dryRun", "without"),
                (id, body, options) -> {
                    rejectBody(body, "remove");
                    rejectIfReachable(id, options.force());
                    return new RingChange.Remove(id, options.allowsFewerReplicas());
                });
    }

    /** Replaces a member with a standby. */
    public void replace(HttpExchange exchange, RequestTarget target) {
        parseMemberId(target.path(), target.path().lastIndexOf('/'));
        changeMembers(
                exchange,
                target,
                Set.of("force", "dryRun", "without"),
                (id, body, options) -> replacement(id, Json.parseObject(body), options.force()));
    }

    private void changeMembers(
            HttpExchange exchange,
            RequestTarget target,
            Set<String> allowedParameters,
            MemberChange memberChange) {
        List<NodeId> ids = parseMemberIds(target.path(), target.path().lastIndexOf('/'));
        ChangeOptions options = ChangeOptions.of(exchange, target, allowedParameters);
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    RingChange change =
                            RingChange.of(
                                    ids.stream()
                                            .map(id -> memberChange.of(id, body, options))
                                            .toList());
                    Command command = new Command.Begin(change, null);
                    Runnable begin = () -> beginChange(exchange, command, _ -> change, options);
                    if (change.parts().getFirst() instanceof RingChange.Remove
                            && !options.allowsBlocked()) {
                        ClusterMetadata before = cluster.metadata();
                        exchange.runBlocking(
                                () -> before.apply(command),
                                result -> {
                                    rejectIfBlocked(result, options.without());
                                    begin.run();
                                });
                    } else {
                        begin.run();
                    }
                });
    }

    /**
     * Rejects a removal that would wait for an unreachable member. If that member is dead too, its
     * own removal could not begin until this one is cancelled.
     */
    private void rejectIfBlocked(CommandResult begun, Set<NodeId> without) {
        PendingRingChange pending = begun.state().membership().pendingChange();
        if (begun.rejection() != null || pending == null) {
            return;
        }
        StepProgress step = StepProgress.initial(begun.state(), pending);
        List<NodeId> blockers =
                step.dependencies().keySet().stream()
                        .filter(member -> !cluster.isReachable(member) && !without.contains(member))
                        .toList();
        if (blockers.isEmpty()) {
            return;
        }
        String names = String.join(",", blockers.stream().map(NodeId::value).toList());
        boolean canSkip = step.optionalMembers().containsAll(blockers);
        String skipAdvice = canSkip ? "use --without " + names + " to skip them, " : "";
        Problem blocked =
                Problem.of(
                        ProblemCode.CONFLICT,
                        ("the removal would wait for %s, which this node cannot reach; start those"
                                        + " members, remove them in the same change, %sor use"
                                        + " --allow-blocked (allowBlocked=true) to begin anyway")
                                .formatted(names, skipAdvice));
        throw new RequestRejectedException(canSkip ? blocked.with("option", "without") : blocked);
    }

    /** Changes a member's weight or zone. An omitted attribute keeps its value. */
    public void patch(HttpExchange exchange, RequestTarget target) {
        List<NodeId> ids = parseMemberIds(target.path(), target.path().length());
        ChangeOptions options = ChangeOptions.of(exchange, target, Set.of("dryRun", "without"));
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    List<Command.SetMember> commands =
                            ids.stream().map(MemberPatch.of(Json.parseObject(body))::of).toList();
                    beginChange(
                            exchange,
                            commands.size() == 1
                                    ? commands.getFirst()
                                    : new Command.SetMembers(commands),
                            after -> resultingChange(after.membership(), ids),
                            options);
                });
    }

    /** The ring change that results from an accepted patch. */
    private static RingChange resultingChange(Membership after, List<NodeId> ids) {
        PendingRingChange pending = after.currentOrNextChange();
        return pending == null
                ? RingChange.of(
                        ids.stream()
                                .<RingChange>map(id ->
                                        new RingChange.Reshape(
                                                after.ring().member(id).orElseThrow()))
                                .toList())
                : pending.change();
    }

    /** Undoes the change in progress. */
    public void cancel(HttpExchange exchange, RequestTarget target) {
        ChangeOptions options = ChangeOptions.of(exchange, target, Set.of("dryRun"));
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    rejectBody(body, "cancel");
                    ClusterMetadata before = cluster.metadata();
                    proposeOrDryRun(
                            exchange,
                            new Command.Cancel(),
                            options,
                            before,
                            (after, onReady) ->
                                    onReady.accept(RingPlan.ofCancellation(before, after)));
                });
    }

    /** Lets the change in progress continue without some members. */
    public void continueWithout(HttpExchange exchange, RequestTarget target) {
        ChangeOptions options = ChangeOptions.of(exchange, target, Set.of("dryRun", "without"));
        if (options.without().isEmpty()) {
            throw RequestRejectedException.badRequest("query parameter without is missing");
        }
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    rejectBody(body, "continue");
                    ClusterMetadata before = cluster.metadata();
                    PendingRingChange pending = before.membership().pendingChange();
                    if (pending == null || pending.isCancelled()) {
                        throw RequestRejectedException.conflict(
                                before.membership().postponedChange() == null
                                        ? "no ring change is in progress"
                                        : "the ring change has not begun, and waits only for"
                                                + " members that it cannot do without");
                    }
                    proposeOrDryRun(
                            exchange,
                            new Command.ContinueWithout(pending.change(), options.without()),
                            options,
                            before,
                            planOf(exchange, _ -> pending.change(), before));
                });
    }

    /** Gives up the lost data that the members report. */
    public void acceptLoss(HttpExchange exchange, RequestTarget target) {
        QueryParameters parameters = target.parseAllowedParameters(Set.of("epoch"));
        String epoch = parameters.text("epoch", "");
        if (!epoch.matches("[1-9][0-9]{0,17}")) {
            throw parameters.invalid("epoch", "the current epoch from /v1/cluster");
        }
        Command.AcceptLoss accept = new Command.AcceptLoss(new Epoch(Long.parseLong(epoch)));
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    rejectBody(body, "accept-loss");
                    // The operator may have seen the epoch on another node.
                    proposer.awaitMetadata(
                            exchange,
                            state -> state.membership().epoch().value() >= accept.at().value(),
                            timeoutNanos,
                            _ -> startAcceptance(exchange, accept, timeoutNanos));
                });
    }

    private void startAcceptance(
            HttpExchange exchange, Command.AcceptLoss accept, long timeoutNanos) {
        ClusterMetadata metadata = cluster.metadata();
        if (!metadata.allowsAcceptanceAt(accept.at())) {
            exchange.sendProblem(
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "the epoch is %s, not %s; check the status again"
                                    .formatted(metadata.membership().epoch(), accept.at())));
            return;
        }
        Consumer<LossAcceptance.Result> onResult =
                result -> exchange.runOnEventLoop(() -> finishAcceptance(exchange, accept, result));
        exchange.telemetry()
                .auditProposal(accept, () -> repair.acceptLosses(timeoutNanos, onResult));
    }

    /** Another epoch than the requested one tells the command that strong keys were given up. */
    private void finishAcceptance(
            HttpExchange exchange, Command.AcceptLoss accept, LossAcceptance.Result result) {
        Consumer<Epoch> respond = epoch -> exchange.sendJson(202, Map.of("epoch", epoch.value()));
        if (result == LossAcceptance.Result.RANGES_REMAIN) {
            exchange.sendProblem(
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "the lost ranges are not known to be accepted, because more damage was"
                                    + " reported or too few voters responded; check the status again"));
        } else if (result == LossAcceptance.Result.STRONG_KEYS_REMAIN) {
            proposer.propose(
                    exchange,
                    accept,
                    HeaderValues.timeoutNanos(exchange.headers()),
                    "every key",
                    state -> respond.accept(state.membership().epoch()));
        } else if (result == LossAcceptance.Result.ACCEPTED
                || cluster.metadata().strong().isInUse()) {
            respond.accept(accept.at());
        } else {
            exchange.sendProblem(
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "this cluster has never had strong keys, and no member reports lost data"));
        }
    }

    /** Lets this node stop waiting for members to confirm its copied data directory. */
    public void trustCopiedDirectory(HttpExchange exchange, RequestTarget target) {
        target.parseAllowedParameters(Set.of());
        NodeId id = parseMemberId(target.path(), target.path().lastIndexOf('/'));
        if (!requireMember(id).id().equals(cluster.self())) {
            throw RequestRejectedException.conflict(
                    "this node is " + cluster.self() + "; send the request to " + id);
        }
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    rejectBody(body, "trust");
                    List<String> awaited =
                            cluster.membersAwaitedForRollbackCheck().stream()
                                    .map(NodeId::value)
                                    .toList();
                    cluster.trustCopiedDirectory();
                    exchange.sendJson(202, Map.of("awaited", awaited));
                });
    }

    private static NodeId parseMemberId(String path, int end) {
        List<NodeId> ids = parseMemberIds(path, end);
        if (ids.size() > 1) {
            throw RequestRejectedException.badRequest(
                    "the path names " + ids + ", but must name one member");
        }
        return ids.getFirst();
    }

    /** Parses the comma-separated member ids in the path. */
    private static List<NodeId> parseMemberIds(String path, int end) {
        return parseMemberIds(
                new String(
                        PercentEncoding.decodeTarget(path, PREFIX.length(), end, "the member"),
                        StandardCharsets.UTF_8));
    }

    private static List<NodeId> parseMemberIds(String names) {
        return Stream.of(names.split(",", -1)).map(MemberRoutes::id).distinct().toList();
    }

    private static NodeId id(String name) {
        try {
            return new NodeId(name);
        } catch (IllegalArgumentException e) {
            throw new RequestRejectedException(
                    Problem.notFound("there is no such member: " + e.getMessage()));
        }
    }

    /**
     * @param change derives the resulting ring change from the metadata after the command
     */
    private void beginChange(
            HttpExchange exchange,
            Command command,
            Function<ClusterMetadata, RingChange> change,
            ChangeOptions options) {
        proposer.preview(
                exchange,
                command,
                submitted -> {
                    ClusterMetadata before = cluster.metadata();
                    if (options.without().isEmpty()) {
                        proposeOrDryRun(
                                exchange,
                                options.dryRun() ? submitted : command,
                                options,
                                before,
                                planOf(exchange, change, before));
                    } else if (submitted instanceof Command.Postpone) {
                        throw RequestRejectedException.conflict(
                                "the change cannot begin now, because the members that are down"
                                        + " would make it stop requests; omit --without to let it"
                                        + " wait for them");
                    } else {
                        beginWithout(exchange, command, change, options, before);
                    }
                });
    }

    private void beginWithout(
            HttpExchange exchange,
            Command command,
            Function<ClusterMetadata, RingChange> change,
            ChangeOptions options,
            ClusterMetadata before) {
        PlanBuilder plan = planOf(exchange, change, before);
        Function<ClusterMetadata, Command> skip =
                begun -> new Command.ContinueWithout(change.apply(begun), options.without());
        Consumer<ClusterMetadata> respond =
                after -> plan.build(after, document -> exchange.sendJson(202, document));
        Consumer<ClusterMetadata> onBegun =
                begun ->
                        proposer.propose(
                                exchange,
                                skip.apply(begun),
                                options.timeoutNanos(),
                                "the change has begun, but what it waits for",
                                respond);
        // Both commands are tried first, so that a member that is needed lets nothing begin.
        exchange.runBlocking(
                () -> {
                    CommandResult begun = before.apply(command);
                    return begun.rejection() != null
                            ? begun
                            : begun.state().apply(skip.apply(begun.state()));
                },
                result -> {
                    if (options.dryRun() || result.rejection() != null) {
                        respondToDryRun(exchange, result, plan);
                    } else {
                        proposer.propose(
                                exchange, command, options.timeoutNanos(), "the ring", onBegun);
                    }
                });
    }

    private PlanBuilder planOf(
            HttpExchange exchange,
            Function<ClusterMetadata, RingChange> change,
            ClusterMetadata before) {
        return (after, onReady) ->
                repair.snapshot(node ->
                        exchange.runOnEventLoop(() ->
                                onReady.accept(
                                        RingPlan.of(
                                                change.apply(after),
                                                before,
                                                after,
                                                cluster.self(),
                                                node.storage()))));
    }

    private void proposeOrDryRun(
            HttpExchange exchange,
            Command command,
            ChangeOptions options,
            ClusterMetadata before,
            PlanBuilder planBuilder) {
        if (options.dryRun()) {
            exchange.runBlocking(
                    () -> before.apply(command),
                    result -> respondToDryRun(exchange, result, planBuilder));
            return;
        }
        proposer.propose(
                exchange,
                command,
                options.timeoutNanos(),
                "the ring",
                after -> planBuilder.build(after, document -> exchange.sendJson(202, document)));
    }

    private static void respondToDryRun(
            HttpExchange exchange, CommandResult result, PlanBuilder planBuilder) {
        RingChangeResult.Rejected rejected = result.rejection();
        if (rejected != null) {
            exchange.sendProblem(MetadataProposer.problem(rejected));
            return;
        }
        planBuilder.build(result.state(), document -> exchange.sendJson(200, document));
    }

    private static void rejectBody(byte[] body, String action) {
        if (body.length > 0 && !Json.parseObject(body).isEmpty()) {
            throw RequestRejectedException.badRequest(
                    "the body has "
                            + Json.parseObject(body).propertyNames().iterator().next()
                            + ", but "
                            + action
                            + " takes none");
        }
    }

    /**
     * Rejects the removal of a reachable member unless it is forced, because that member would keep
     * serving its partitions until it learned of its removal.
     */
    private void rejectIfReachable(NodeId id, boolean force) {
        boolean isReachable = id.equals(cluster.self()) || cluster.isReachable(id);
        if (isReachable && !force && cluster.metadata().membership().member(id) != null) {
            String advice =
                    "use leave, so that it hands over its data, or use force to abandon its data";
            throw new RequestRejectedException(
                    Problem.of(ProblemCode.CONFLICT, id + " is reachable: " + advice)
                            .with("option", "force"));
        }
    }

    private RingChange replacement(NodeId id, JsonNode document, boolean force) {
        Json.requireOnlyFields(document, List.of("by"));
        JsonNode by = document.get("by");
        if (by == null || !by.isString()) {
            throw Json.invalidField("by", by, "the id of the standby that takes over");
        }
        NodeId standbyId;
        try {
            standbyId = new NodeId(by.stringValue());
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest("by is invalid: " + e.getMessage());
        }
        requireMember(id);
        boolean isDead = force || !(id.equals(cluster.self()) || cluster.isReachable(id));
        return new RingChange.Replace(id, requireMember(standbyId), isDead);
    }

    private Member requireMember(NodeId id) {
        Member member = cluster.metadata().membership().member(id);
        if (member == null) {
            boolean isFormerMember = cluster.metadata().membership().formerMembers().contains(id);
            throw new RequestRejectedException(
                    Problem.notFound(
                            isFormerMember
                                    ? id + " is no longer a member"
                                    : id
                                            + " is not a member; a node joins when it is started"
                                            + " with --join"));
        }
        return member;
    }
}
