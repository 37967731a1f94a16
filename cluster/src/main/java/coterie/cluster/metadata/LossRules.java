package coterie.cluster.metadata;

import static coterie.cluster.metadata.CommandResult.accepted;

import coterie.ring.Epoch;
import coterie.ring.PartitionId;
import coterie.ring.RingChangeResult.Reason;
import java.util.Set;

/** How commands record lost data, and an operator's acceptance of the loss. */
record LossRules(ClusterMetadata state) {

    /** More fencing tokens than a lock issues in 30 years at 100 per second. */
    private static final long TOKENS_SKIPPED_BY_LOSS = 100_000_000_000L;

    CommandResult apply(Command.OnRanges command) {
        RangeLosses losses = state.losses();
        return switch (command) {
            case Command.Damaged damaged ->
                    state.membership().states().containsKey(damaged.member())
                                    && exist(damaged.partitions())
                            ? beginEpochWith(losses.apply(damaged, state))
                            : state.rejected(
                                    Reason.INVALID, "unknown member or partition in " + damaged);
            case Command.Compared compared ->
                    accepted(
                            state.isAt(compared.at()) ? state.with(losses.apply(compared)) : state);
            case Command.Lost lost ->
                    exist(lost.partitions())
                            ? beginEpochWith(losses.apply(lost, state))
                            : state.rejected(Reason.INVALID, "unknown partition in " + lost);
            case Command.AcceptLostRanges accept ->
                    state.isAt(accept.at())
                            ? beginEpochWith(losses.apply(accept))
                            : rejectedAsOutdated(accept.at());
        };
    }

    private CommandResult beginEpochWith(RangeLosses next) {
        Epoch epoch = state.membership().epoch();
        return accepted(state.with(next.beginningEpochAfter(epoch)).inNextEpoch());
    }

    private boolean exist(Set<PartitionId> partitions) {
        int count = state.membership().ring().partitioner().partitions();
        return partitions.stream().allMatch(partition -> partition.value() < count);
    }

    CommandResult acceptStrongLoss(Epoch expectedEpoch) {
        if (!state.allowsAcceptanceAt(expectedEpoch)) {
            return rejectedAsOutdated(expectedEpoch);
        }
        if (!state.strong().isInUse()) {
            return state.conflict("this cluster has never had strong keys");
        }
        Epoch next = state.membership().epoch().next();
        long floor = state.strong().fencingFloor() + TOKENS_SKIPPED_BY_LOSS;
        StrongKeyMetadata strong =
                state.strong().withLossAcceptedAt(next).withFencingFloorAtLeast(floor);
        return accepted(new BucketRules(state).renewFeeds(next).with(strong).inNextEpoch());
    }

    /** A delayed command could otherwise accept a loss that the operator has not seen. */
    private CommandResult rejectedAsOutdated(Epoch expectedEpoch) {
        return state.conflict(
                "the epoch is %s, not %s; check the status again"
                        .formatted(state.membership().epoch(), expectedEpoch));
    }
}
