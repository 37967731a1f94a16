package coterie.replication.membership;

import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Records in the cluster metadata what only a starting node knows. Runs on the first shard. */
public record StartupProposals(NodeId self, MetadataLog metadataLog, Environment environment) {

    private static final long TIMEOUT_NANOS = 20_000_000_000L;

    /** The jitter keeps initial members that start together from colliding again. */
    private static final Backoff PAUSE = new Backoff(2_000_000_000L, 2_000_000_000L);

    public void address(MemberAddress own) {
        propose(
                new Command.Relocate(self, own),
                state -> own.equals(state.addresses().getOrDefault(self, own)),
                _ -> true);
    }

    /** Initial members begin in the default zone. Any other zone was set by an operator. */
    public void zone(String zone) {
        Predicate<ClusterMetadata> isSet =
                state -> {
                    Member member = state.membership().member(self);
                    return member == null
                            || member.zone().equals(zone)
                            || !member.zone().equals(Member.DEFAULT_ZONE);
                };
        propose(
                new Command.SetMember(self, null, zone),
                isSet,
                state -> state.membership().undertaking() == null);
    }

    /** Another cluster may have the same initial members, so the leader proposes a random id. */
    public void clusterId(ClusterId random, BooleanSupplier allSupportIt) {
        propose(
                new Command.Identify(random),
                state -> state.id() != null,
                _ -> self.equals(metadataLog.view().leader()) && allSupportIt.getAsBoolean());
    }

    private void propose(
            Command command,
            Predicate<ClusterMetadata> isDone,
            Predicate<ClusterMetadata> isPossible) {
        ClusterMetadata state = Objects.requireNonNull(metadataLog.state());
        if (isDone.test(state)) {
            return;
        }
        long pause = PAUSE.nanos(0, environment.random());
        Runnable again = () -> propose(command, isDone, isPossible);
        if (isPossible.test(state)) {
            metadataLog.propose(
                    command,
                    TIMEOUT_NANOS,
                    decision ->
                            environment.after(
                                    decision instanceof ProposalResult.Agreed ? 0 : pause, again));
        } else {
            environment.after(pause, again);
        }
    }
}
