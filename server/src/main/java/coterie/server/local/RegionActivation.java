package coterie.server.local;

import coterie.cluster.metadata.Command;
import coterie.node.Node;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.server.directory.StartException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Gives the standby regions of a {@link LocalCluster} their replicas, as an operator would with
 * {@code set --region REGION --weight 1 --wait}.
 */
final class RegionActivation {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration PROPOSAL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);

    private RegionActivation() {}

    /** Returns when every node has replicas in all the regions, and no ring change is pending. */
    static void run(List<Node> nodes, Collection<String> regions)
            throws StartException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        Object lastResult = "a ring change is in progress";
        while (!nodes.stream().allMatch(node -> isActive(node, regions))) {
            if (System.nanoTime() - deadline > 0) {
                throw new StartException(
                        "cannot give the regions " + regions + " their replicas: " + lastResult);
            }
            Membership membership = nodes.getFirst().metadata().membership();
            List<Command.SetMember> weights =
                    membership.ring().members().stream()
                            .filter(member ->
                                    !membership.ring().regions().contains(member.region()))
                            .map(Member::id)
                            .map(id -> new Command.SetMember(id, 1, null))
                            .toList();
            if (!weights.isEmpty() && !membership.hasChange()) {
                CompletableFuture<Object> result = new CompletableFuture<>();
                nodes.getFirst()
                        .propose(
                                new Command.SetMembers(weights),
                                PROPOSAL_TIMEOUT.toNanos(),
                                result::complete);
                lastResult = result.join();
            }
            Thread.sleep(POLL_INTERVAL);
        }
    }

    private static boolean isActive(Node node, Collection<String> regions) {
        return !node.topology().isChanging() && node.ring().regions().containsAll(regions);
    }
}
