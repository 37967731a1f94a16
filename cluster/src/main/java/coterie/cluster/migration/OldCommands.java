package coterie.cluster.migration;

import static coterie.cluster.metadata.ClusterVersion.V0_1;
import static coterie.cluster.metadata.ClusterVersion.V0_2;
import static coterie.cluster.metadata.ClusterVersion.V0_3;
import static coterie.cluster.metadata.ClusterVersion.V0_4;
import static coterie.cluster.metadata.ClusterVersion.V0_5;
import static coterie.cluster.metadata.ClusterVersion.V0_7;
import static coterie.cluster.metadata.ClusterVersion.V0_8;
import static coterie.cluster.metadata.ClusterVersion.V0_9;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.metadata.BucketTable;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.metadata.StrongKeyMetadata;
import coterie.ring.RingChange;
import org.jspecify.annotations.Nullable;

/** What commands did in the cluster versions before 0.10, where that differs from today. */
final class OldCommands {
    private OldCommands() {}

    static CommandResult apply(ClusterMetadata state, Command command) {
        CommandResult result = applyAtSameVersion(state, command);
        if (result.rejection() != null) {
            return result;
        }
        ClusterMetadata next = result.state();
        boolean usesVersion02 =
                next.id() != null
                        || next.strong().hasReplicaCount()
                        || !next.credentials().isEmpty();
        return accepted(
                next.upgradedTo(usesVersion02 ? V0_2 : V0_1)
                        .upgradedTo(versionImpliedBy(command, state, next)));
    }

    /** Until 0.5, the first use of a feature raised the version, which excluded older releases. */
    private static ClusterVersion versionImpliedBy(
            Command command, ClusterMetadata before, ClusterMetadata after) {
        return switch (command) {
            case Command.Begin begin when begin.change() instanceof RingChange.Several -> V0_3;
            case Command.SetMembers set when set.each().size() > 1 -> V0_3;
            case Command.SetLease set when set.at().equals(before.membership().epoch()) -> V0_3;
            case Command.RemoveBucket remove when before.buckets().containsKey(remove.bucket()) ->
                    V0_3;
            case Command.SetBucket set -> versionImpliedBy(after.bucket(set.bucket()));
            case Command.PatchBucket patch -> versionImpliedBy(after.bucket(patch.bucket()));
            case Command.RaiseFencingFloor _ -> V0_5;
            default -> V0_1;
        };
    }

    private static ClusterVersion versionImpliedBy(BucketProperties bucket) {
        if (bucket.overwrite()) {
            return V0_5;
        }
        return bucket.hasTtlOrFeed() ? V0_3 : V0_1;
    }

    private static CommandResult applyAtSameVersion(ClusterMetadata state, Command command) {
        return switch (command) {
            case Command.OnMissedChanges _ when !state.supports(V0_9) -> accepted(state);
            case Command.OnRanges _ when !state.supports(V0_8) -> accepted(state);
            case Command _ when state.supports(V0_7) -> state.apply(command);
            case Command.SetDirectory _ -> accepted(state);
            case Command.SetBucket set -> setBucket(state, set, withoutUnknownTime(state, set));
            case Command.PatchBucket(var names, Command.SetBucket set) ->
                    setBucket(
                            state,
                            set,
                            new Command.PatchBucket(names, withoutUnknownTime(state, set)));
            case Command.RemoveBucket remove -> accepted(removeBucket(state, remove));
            case Command.BeginQuorumCheck check -> accepted(replaceCheck(state, check));
            case Command.AcceptLoss _ when !state.supports(V0_5) -> acceptLoss(state, command);
            default -> state.apply(command);
        };
    }

    /** Before 0.4, a raised retention always began a new change feed. */
    private static Command.SetBucket withoutUnknownTime(
            ClusterMetadata state, Command.SetBucket set) {
        return state.supports(V0_4)
                ? set
                : new Command.SetBucket(set.bucket(), set.properties(), set.forgets());
    }

    /**
     * A bucket recorded only its earlier values of n, and those only once strong keys had a replica
     * count.
     */
    private static CommandResult setBucket(
            ClusterMetadata state, Command.SetBucket set, Command command) {
        CommandResult result = state.apply(command);
        if (result.rejection() != null) {
            return result;
        }
        BucketProperties before = state.bucket(set.bucket());
        BucketProperties after = result.state().bucket(set.bucket());
        QuorumChange change =
                set.forgets() || !state.strong().hasReplicaCount()
                        ? QuorumChange.NONE
                        : OldFormats.changeOfN(
                                before.earlierN().with(before.n()),
                                after,
                                after.n() == before.n() ? before.quorumChange().checkId() : 0);
        return accepted(withBucket(state, set.bucket(), after.withQuorumChange(change)));
    }

    /** A bucket with an earlier n kept its entry for ever. */
    private static ClusterMetadata removeBucket(
            ClusterMetadata state, Command.RemoveBucket remove) {
        if (!state.buckets().containsKey(remove.bucket())) {
            return state;
        }
        var reset = new Command.SetBucket(remove.bucket(), state.defaults(), remove.forgets());
        ClusterMetadata next = setBucket(state, reset, reset).state();
        return next.bucket(remove.bucket()).equals(state.defaults())
                ? withBucket(state, remove.bucket(), null)
                : next;
    }

    /** A new proof cancelled the one in progress. */
    private static ClusterMetadata replaceCheck(
            ClusterMetadata state, Command.BeginQuorumCheck check) {
        BucketProperties bucket = state.buckets().get(check.bucket());
        return bucket == null
                ? state
                : withBucket(
                        state,
                        check.bucket(),
                        bucket.withQuorumChange(bucket.quorumChange().withCheck(check.id())));
    }

    /** It neither began new change feeds, nor raised the fencing floor. */
    private static CommandResult acceptLoss(ClusterMetadata state, Command command) {
        CommandResult result = state.apply(command);
        StrongKeyMetadata strong = result.state().strong();
        StrongKeyMetadata withoutFloor =
                new StrongKeyMetadata(
                        strong.replicaCount(), strong.disks(), strong.lossAcceptedAt(), 0);
        return new CommandResult(
                copy(result.state(), state.buckets(), withoutFloor, state.version()),
                result.rejection());
    }

    private static CommandResult accepted(ClusterMetadata state) {
        return new CommandResult(state, null);
    }

    private static ClusterMetadata withBucket(
            ClusterMetadata state, String name, @Nullable BucketProperties bucket) {
        return copy(state, state.buckets().with(name, bucket), state.strong(), state.version());
    }

    static ClusterMetadata copy(
            ClusterMetadata state,
            BucketTable buckets,
            StrongKeyMetadata strong,
            ClusterVersion version) {
        return new ClusterMetadata(
                state.membership(),
                state.addresses(),
                buckets,
                state.id(),
                strong,
                state.credentials(),
                state.lease(),
                state.directories(),
                state.losses(),
                version,
                true);
    }
}
