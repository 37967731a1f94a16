package coterie.http.admin;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.http.document.PlanDocument;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HeaderValues;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Json;
import coterie.http.edge.PercentEncoding;
import coterie.http.edge.Problem;
import coterie.http.edge.ProblemCode;
import coterie.http.edge.RequestRejectedException;
import coterie.http.edge.RequestTarget;
import coterie.replication.membership.ClusterView;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.CommandResult;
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
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Handles the endpoints that change the ring: {@code /v1/cluster/members/{id}}, {@code …/cancel}
 * and {@code …/accept-loss}.
 *
 * <p>Only the metadata log decides whether a change is accepted, because this node's metadata may
 * be stale. The local view is used only to check which members are reachable.
 */
public final class MemberRoutes {

    /** The most bytes of a body. */
    public static final int MAX_BODY_BYTES = 4_096;

    private static final String PREFIX = "/v1/cluster/members/";

    private final ClusterView cluster;
    private final MetadataProposer proposals;
    private final NodeStatus status;

    public MemberRoutes(ClusterView cluster, MetadataProposer proposals, NodeStatus status) {
        this.cluster = cluster;
        this.proposals = proposals;
        this.status = status;
    }

    /** Builds the plan document of an accepted change, and delivers it on any thread. */
    @FunctionalInterface
    private interface Plan {
        void make(ClusterMetadata after, Consumer<PlanDocument> ready);
    }

    /** The options common to all ring change requests. */
    private record ChangeOptions(boolean force, boolean dryRun, long timeoutNanos) {

        static ChangeOptions of(HttpExchange exchange, RequestTarget target, Set<String> known) {
            Map<String, byte[]> parameters = target.parameters(known);
            return new ChangeOptions(
                    flag(parameters, "force"),
                    flag(parameters, "dryRun"),
                    HeaderValues.timeoutNanos(exchange.headers()));
        }

        private static boolean flag(Map<String, byte[]> parameters, String name) {
            byte[] bytes = parameters.get(name);
            String text = bytes == null ? "false" : new String(bytes, StandardCharsets.UTF_8);
            return switch (text) {
                case "true" -> true;
                case "false" -> false;
                default ->
                        throw RequestRejectedException.badRequest(
                                "query parameter "
                                        + name
                                        + " is '"
                                        + text
                                        + "', but must be true or false");
            };
        }
    }

    /** The change requested for the member named in the path. */
    @FunctionalInterface
    private interface MemberChange {
        RingChange of(NodeId id, byte[] body, boolean force);
    }

    /** Lets a member hand over its partitions and go. */
    public void leave(HttpExchange exchange, RequestTarget target) {
        change(
                exchange,
                target,
                (id, body, force) -> {
                    rejectBody(body, "leave");
                    return new RingChange.Leave(id, force);
                });
    }

    /** Gives up a member that is dead. */
    public void remove(HttpExchange exchange, RequestTarget target) {
        change(
                exchange,
                target,
                (id, body, force) -> {
                    rejectBody(body, "remove");
                    rejectLiving(id, force);
                    return new RingChange.Remove(id, force);
                });
    }

    /** Has a standby take a member's place. */
    public void replace(HttpExchange exchange, RequestTarget target) {
        member(target.path(), target.path().lastIndexOf('/'));
        change(exchange, target, (id, body, force) -> replacement(id, Json.object(body), force));
    }

    private void change(HttpExchange exchange, RequestTarget target, MemberChange wish) {
        List<NodeId> ids = members(target.path(), target.path().lastIndexOf('/'));
        ChangeOptions manner = ChangeOptions.of(exchange, target, Set.of("force", "dryRun"));
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    RingChange change =
                            RingChange.of(
                                    ids.stream()
                                            .map(id -> wish.of(id, body, manner.force()))
                                            .toList());
                    requireSupport(ids, change.givesUpDeparting() ? ids : List.of());
                    begin(exchange, new Command.Begin(change, null), _ -> change, manner);
                });
    }

    /** Gives a member another weight or zone. What is not named stays as the members agreed. */
    public void patch(HttpExchange exchange, RequestTarget target) {
        List<NodeId> ids = members(target.path(), target.path().length());
        ChangeOptions manner = ChangeOptions.of(exchange, target, Set.of("dryRun"));
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    List<Command.SetMember> each =
                            ids.stream().map(MemberPatch.of(Json.object(body))::of).toList();
                    requireSupport(ids, List.of());
                    begin(
                            exchange,
                            each.size() == 1 ? each.getFirst() : new Command.SetMembers(each),
                            after -> reshaped(after.membership(), ids),
                            manner);
                });
    }

    private void requireSupport(List<NodeId> ids, List<NodeId> dead) {
        if (ids.size() > 1 && !proposals.allSupport(ClusterVersion.V0_3, dead)) {
            throw new RequestRejectedException(
                    Problem.notReady(
                            "a change of several members requires every remaining member to be"
                                    + " reachable and to run this version without upgrade.hold"));
        }
    }

    /** What the wish came to where it was granted. */
    private static RingChange reshaped(Membership after, List<NodeId> ids) {
        PendingRingChange begun = after.undertaking();
        return begun == null
                ? RingChange.of(
                        ids.stream()
                                .<RingChange>map(id ->
                                        new RingChange.Reshape(
                                                after.ring().member(id).orElseThrow()))
                                .toList())
                : begun.change();
    }

    /** Undoes the change in progress. */
    public void cancel(HttpExchange exchange, RequestTarget target) {
        ChangeOptions manner = ChangeOptions.of(exchange, target, Set.of("dryRun"));
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    rejectBody(body, "cancel");
                    ClusterMetadata before = cluster.agreed();
                    carryOut(
                            exchange,
                            new Command.Cancel(),
                            manner,
                            before,
                            (after, ready) -> ready.accept(RingPlan.ofCancelling(before, after)));
                });
    }

    /** Lets strong keys that have lost too many replicas go on from what is left. */
    public void acceptLoss(HttpExchange exchange, RequestTarget target) {
        byte[] given = target.parameters(Set.of("epoch")).getOrDefault("epoch", new byte[0]);
        String epoch = new String(given, StandardCharsets.UTF_8);
        if (!epoch.matches("[1-9][0-9]{0,17}")) {
            throw RequestRejectedException.badRequest(
                    "query parameter epoch is '"
                            + epoch
                            + "', but must be the current epoch from /v1/cluster");
        }
        Command accept = new Command.AcceptLoss(new Epoch(Long.parseLong(epoch)));
        long timeoutNanos = HeaderValues.timeoutNanos(exchange.headers());
        Consumer<ClusterMetadata> agreed =
                after -> exchange.json(202, Map.of("epoch", after.membership().epoch().value()));
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    rejectBody(body, "accept-loss");
                    proposals.propose(exchange, accept, timeoutNanos, "every key", agreed);
                });
    }

    /** Lets this node stop waiting for members to confirm its copied data directory. */
    public void trust(HttpExchange exchange, RequestTarget target) {
        target.parameters(Set.of());
        NodeId id = member(target.path(), target.path().lastIndexOf('/'));
        if (!known(id).id().equals(cluster.self())) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.CONFLICT,
                            "this node is " + cluster.self() + "; send the request to " + id));
        }
        BodyReader.read(
                exchange,
                MAX_BODY_BYTES,
                body -> {
                    rejectBody(body, "trust");
                    List<String> awaited =
                            cluster.awaitedMembers().stream().map(NodeId::value).toList();
                    cluster.trustDirectory();
                    exchange.json(202, Map.of("awaited", awaited));
                });
    }

    private static NodeId member(String path, int end) {
        List<NodeId> ids = members(path, end);
        if (ids.size() > 1) {
            throw RequestRejectedException.badRequest(
                    "the path names " + ids + ", but must name one member");
        }
        return ids.getFirst();
    }

    /** The ids in the path, which commas separate. */
    private static List<NodeId> members(String path, int end) {
        String names =
                new String(
                        PercentEncoding.decodeTarget(path, PREFIX.length(), end, "the member"),
                        StandardCharsets.UTF_8);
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
     * @param change what the command comes to, by what is agreed on after it
     */
    private void begin(
            HttpExchange exchange,
            Command command,
            Function<ClusterMetadata, RingChange> change,
            ChangeOptions manner) {
        ClusterMetadata before = cluster.agreed();
        Plan plan =
                (after, ready) ->
                        status.storage(storage ->
                                exchange.onLoop(() ->
                                        ready.accept(
                                                RingPlan.of(
                                                        change.apply(after),
                                                        before,
                                                        after,
                                                        cluster.self(),
                                                        storage))));
        carryOut(exchange, command, manner, before, plan);
    }

    private void carryOut(
            HttpExchange exchange,
            Command command,
            ChangeOptions manner,
            ClusterMetadata before,
            Plan plan) {
        if (manner.dryRun()) {
            // The claim of a large ring takes longer than an event loop may be held up.
            exchange.context()
                    .owner()
                    .executeBlocking(() -> before.apply(command), false)
                    .onComplete(
                            applied -> exchange.onLoop(() -> tried(exchange, applied, plan)),
                            failure -> exchange.onLoop(() -> exchange.failed(failure)));
            return;
        }
        proposals.propose(
                exchange,
                command,
                manner.timeoutNanos(),
                "the ring",
                after -> plan.make(after, document -> exchange.json(202, document)));
    }

    private static void tried(HttpExchange exchange, CommandResult applied, Plan plan) {
        RingChangeResult.Rejected rejected = applied.rejected();
        if (rejected != null) {
            exchange.problem(MetadataProposer.problem(rejected));
            return;
        }
        plan.make(applied.state(), document -> exchange.json(200, document));
    }

    private static void rejectBody(byte[] body, String action) {
        if (body.length > 0 && !Json.object(body).isEmpty()) {
            throw RequestRejectedException.badRequest(
                    "the body has "
                            + Json.object(body).fieldNames().next()
                            + ", but "
                            + action
                            + " takes none");
        }
    }

    /** A living member would go on serving what was taken from it, until it heard. */
    private void rejectLiving(NodeId id, boolean force) {
        boolean lives = id.equals(cluster.self()) || cluster.isReachable(id);
        if (lives && !force && cluster.agreed().membership().member(id) != null) {
            throw new RequestRejectedException(
                    Problem.of(
                            ProblemCode.CONFLICT,
                            id
                                    + " is reachable: use leave, so that it hands over its data, or"
                                    + " use force to abandon its data"));
        }
    }

    private RingChange replacement(NodeId id, JsonNode document, boolean force) {
        for (Map.Entry<String, JsonNode> member : document.properties()) {
            if (!member.getKey().equals("by")) {
                throw RequestRejectedException.badRequest(
                        "the body has '" + member.getKey() + "', but may have only by");
            }
        }
        JsonNode by = document.get("by");
        if (by == null || !by.isTextual()) {
            throw RequestRejectedException.badRequest(
                    "by is " + by + ", but must be the id of the standby that takes over");
        }
        NodeId taker;
        try {
            taker = new NodeId(by.textValue());
        } catch (IllegalArgumentException e) {
            throw RequestRejectedException.badRequest("by is invalid: " + e.getMessage());
        }
        known(id);
        boolean isDead = force || !(id.equals(cluster.self()) || cluster.isReachable(id));
        return new RingChange.Replace(id, known(taker), isDead);
    }

    private Member known(NodeId id) {
        Member member = cluster.agreed().membership().member(id);
        if (member == null) {
            boolean wasOne = cluster.agreed().membership().former().contains(id);
            throw new RequestRejectedException(
                    Problem.notFound(
                            wasOne
                                    ? id + " is no longer a member"
                                    : id
                                            + " is not a member; a node joins when it is started"
                                            + " with --join"));
        }
        return member;
    }
}
