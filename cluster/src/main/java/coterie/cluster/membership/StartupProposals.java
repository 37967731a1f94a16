package coterie.cluster.membership;

import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Environment;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.MemberAddress;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Records a starting node's address, zone and data directory, and a new cluster's id, in the
 * cluster metadata. Runs on the first shard.
 */
public record StartupProposals(NodeId self, MetadataLog metadataLog, Environment environment) {

    private static final long TIMEOUT_NANOS = 20_000_000_000L;

    /** The jitter keeps initial members that start together from colliding again. */
    private static final Backoff RETRY_BACKOFF = new Backoff(2_000_000_000L, 2_000_000_000L);

    public void proposeAddress(MemberAddress address) {
        propose(
                _ -> new Command.Relocate(self, address),
                state -> address.equals(state.addresses().getOrDefault(self, address)),
                _ -> true);
    }

    /**
     * Proposes the configured zone only while the member is in the default zone, where initial
     * members begin. Any other zone was set by an operator, and is kept.
     */
    public void proposeZone(String zone) {
        Predicate<ClusterMetadata> isSet =
                state -> {
                    Member member = state.membership().member(self);
                    return member == null
                            || member.zone().equals(zone)
                            || !member.zone().equals(Member.DEFAULT_ZONE);
                };
        propose(
                _ -> new Command.SetMember(self, null, zone),
                isSet,
                state -> !state.membership().hasChange());
    }

    /** Another cluster may have the same initial members, so the leader proposes a random id. */
    public void proposeClusterId(ClusterId randomId) {
        propose(
                _ -> new Command.Identify(randomId),
                state -> state.id() != null,
                _ -> self.equals(metadataLog.view().leader()));
    }

    /**
     * Gives up if the directory turns out to be replaced. Raises a provisional fencing floor first.
     *
     * @param mayTakeOver whether the directory may displace a registered one yet
     */
    public void proposeDirectory(
            DirectoryId directory, long startedMillis, BooleanSupplier mayTakeOver) {
        long startedMicros = startedMillis * 1_000;
        propose(
                state ->
                        state.hasProvisionalFencingFloor()
                                        && state.strong().fencingFloor() < startedMicros
                                ? new Command.RaiseFencingFloor(startedMicros)
                                : new Command.SetDirectory(
                                        self,
                                        directory.value(),
                                        state.directories().currentOf(self),
                                        state.directories().nextSinceMillis(self, startedMillis)),
                state ->
                        state.directories().currentOf(self) == directory.value()
                                || state.directories().isReplaced(self, directory)
                                || state.membership().formerMembers().contains(self),
                state ->
                        state.membership().states().containsKey(self)
                                && (state.directories().currentOf(self) == 0
                                        || mayTakeOver.getAsBoolean()));
    }

    private void propose(
            Function<ClusterMetadata, Command> command,
            Predicate<ClusterMetadata> isDone,
            Predicate<ClusterMetadata> canPropose) {
        ClusterMetadata state = Objects.requireNonNull(metadataLog.state());
        if (isDone.test(state)) {
            return;
        }
        long delayNanos = RETRY_BACKOFF.jitteredDelayNanos(0, environment.random());
        Runnable retry = () -> propose(command, isDone, canPropose);
        if (canPropose.test(state)) {
            metadataLog.propose(
                    command.apply(state),
                    TIMEOUT_NANOS,
                    result ->
                            environment.schedule(
                                    result instanceof ProposalResult.Committed ? 0 : delayNanos,
                                    retry));
        } else {
            environment.schedule(delayNanos, retry);
        }
    }
}
