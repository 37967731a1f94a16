package coterie.cli.monitor;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.document.ClusterDocument;
import coterie.document.NodeDocument;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;

/** Fetches {@code /v1/node} from all members at once, so that a frozen one delays no other. */
final class MemberPoll {

    private record Reply(ApiClient node, NodeDocument report, long nanos) {}

    private final Map<String, CompletableFuture<Reply>> pending = new LinkedHashMap<>();
    private final Map<String, Reply> replies = new LinkedHashMap<>();

    /** Starts to poll the reachable members. */
    MemberPoll(ClusterDocument cluster, MemberClients clients) {
        for (ClusterDocument.Member member : cluster.members()) {
            String address = member.http();
            if (member.reachable() && address != null) {
                start(member.id(), () -> clients.connect(member.id(), address));
            }
        }
    }

    private void start(String id, Supplier<ApiClient> connect) {
        pending.put(
                id,
                CompletableFuture.supplyAsync(
                        () -> fetch(connect.get()), Thread.ofPlatform().daemon()::start));
    }

    private static Reply fetch(ApiClient node) {
        return new Reply(node, node.get("/v1/node").as(NodeDocument.class), System.nanoTime());
    }

    /**
     * Returns the reports of the members that respond.
     *
     * @param silent the members that are not worth waiting for
     */
    Map<String, NodeDocument> await(Set<String> silent) {
        Map<String, NodeDocument> reports = new LinkedHashMap<>();
        replies.clear();
        pending.forEach((id, reply) -> {
            try {
                if (reply.isDone() || !silent.contains(id)) {
                    replies.put(id, reply.join());
                    reports.put(id, reply.join().report());
                }
            } catch (CompletionException e) {
                if (e.getCause() instanceof ProblemException problem) {
                    System.err.println("coterie: warning: " + problem.getMessage());
                } else if (!(e.getCause() instanceof UnreachableException)) {
                    throw e;
                }
            }
        });
        pending.clear();
        return reports;
    }

    /** When the last of the reports arrived. There must be one. */
    long reportedNanos() {
        return replies.values().stream().mapToLong(Reply::nanos).max().orElseThrow();
    }

    /** Polls the members that have responded again. */
    Map<String, NodeDocument> repeat() {
        replies.forEach((id, reply) -> start(id, reply::node));
        return await(Set.of());
    }
}
