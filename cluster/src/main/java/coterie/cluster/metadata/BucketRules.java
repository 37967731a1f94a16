package coterie.cluster.metadata;

import static coterie.cluster.metadata.ClusterMetadata.MAX_BUCKETS;
import static coterie.cluster.metadata.CommandResult.accepted;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumChange;
import coterie.ring.Epoch;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.RingChangeResult.Reason;
import java.util.List;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** How commands change the properties of buckets. */
record BucketRules(ClusterMetadata state) {

    CommandResult apply(Command.OnBucket command) {
        return switch (command) {
            case Command.SetBucket set -> set(set);
            case Command.PatchBucket patch -> patch(patch);
            case Command.RemoveBucket remove -> accepted(remove(remove));
            case Command.BeginQuorumCheck check -> accepted(beginCheck(check));
            case Command.EndQuorumChange clear -> accepted(clearEarlierN(clear));
        };
    }

    private CommandResult set(Command.SetBucket command) {
        if (!state.buckets().containsKey(command.bucket())
                && state.buckets().size() >= MAX_BUCKETS) {
            return state.conflict(
                    MAX_BUCKETS + " buckets already have properties, which is the limit");
        }
        MissedChanges missed = state.membership().missedChanges();
        List<NodeId> behind = missed.membersAffecting(command.properties().n());
        if (!behind.isEmpty()) {
            return state.conflict(
                    "n cannot exceed %s until %s have caught up with a ring change; start or remove them"
                            .formatted(missed.maxN(), behind));
        }
        BucketProperties before = state.bucket(command.bucket());
        QuorumChange change =
                command.forgets()
                        ? QuorumChange.NONE
                        : QuorumChange.between(before, command.properties());
        BucketProperties after = continueFeedIfPossible(before, command).withQuorumChange(change);
        return accepted(with(command.bucket(), after));
    }

    /**
     * A lower retention starts a new feed. Otherwise a node that has not applied the change would
     * accept a cursor whose tombstones the replicas have purged.
     */
    private static BucketProperties continueFeedIfPossible(
            BucketProperties before, Command.SetBucket command) {
        long retentionMillis = command.properties().changesMillis();
        if (before.feedId() == 0 || retentionMillis < before.changesMillis()) {
            return command.properties();
        }
        BucketProperties continued =
                command.properties().withFeed(retentionMillis, before.feedId());
        if (retentionMillis == before.changesMillis()) {
            return continued.withOldestCursor(before.oldestCursorMillis());
        }
        return command.atMillis() != 0
                ? continued.withOldestCursor(before.oldestCursorAt(command.atMillis()))
                : command.properties();
    }

    private CommandResult patch(Command.PatchBucket patch) {
        Command.SetBucket values = patch.values();
        BucketProperties patched;
        try {
            patched = state.bucket(patch.bucket()).patched(patch.names(), values.properties());
        } catch (IllegalArgumentException e) {
            return state.rejected(Reason.INVALID, String.valueOf(e.getMessage()));
        }
        return set(
                new Command.SetBucket(
                        patch.bucket(), patched, values.forgets(), values.atMillis()));
    }

    private ClusterMetadata remove(Command.RemoveBucket remove) {
        String name = remove.bucket();
        if (!state.buckets().containsKey(name)) {
            return state;
        }
        Command.SetBucket toDefaults =
                new Command.SetBucket(name, state.defaults(), remove.forgets());
        BucketProperties reset = set(toDefaults).state().bucket(name);
        return reset.equals(state.defaults())
                ? with(name, null)
                : with(name, reset.withQuorumChange(reset.quorumChange().removingBucket()));
    }

    /** Concurrent proofs share the first id instead of cancelling each other. */
    private ClusterMetadata beginCheck(Command.BeginQuorumCheck check) {
        QuorumChange change = state.bucket(check.bucket()).quorumChange();
        return change.checkId() != 0
                ? state
                : withQuorumChange(check.bucket(), change.withCheck(check.id()));
    }

    private ClusterMetadata clearEarlierN(Command.EndQuorumChange clear) {
        return state.bucket(clear.bucket()).quorumChange().checkId() == clear.checkId()
                        && state.isAt(clear.at())
                        && state.membership().pendingChange() == null
                ? withQuorumChange(clear.bucket(), QuorumChange.NONE)
                : state;
    }

    private ClusterMetadata withQuorumChange(String name, QuorumChange change) {
        BucketProperties bucket = state.buckets().get(name);
        if (bucket == null) {
            return state;
        }
        boolean isRemoved = bucket.quorumChange().removesBucket() && !change.isInProgress();
        return with(name, isRemoved ? null : bucket.withQuorumChange(change));
    }

    ClusterMetadata makeStrict() {
        return withEach(BucketProperties::strictIfOverlapping)
                .changed(copy -> copy.isSloppyByDefault = false);
    }

    /**
     * Invalidates all change feed cursors, because a restored or recovered cluster may lack writes
     * that consumers have seen.
     */
    ClusterMetadata renewFeeds(Epoch epoch) {
        return withEach(bucket ->
                bucket.withFeed(bucket.changesMillis(), (bucket.feedId() + 2 * epoch.value()) | 1));
    }

    private ClusterMetadata withEach(UnaryOperator<BucketProperties> change) {
        TreeMap<String, BucketProperties> all = new TreeMap<>(state.buckets());
        all.replaceAll((_, bucket) -> change.apply(bucket));
        return state.changed(copy -> copy.buckets = BucketTable.of(all));
    }

    private ClusterMetadata with(String name, @Nullable BucketProperties properties) {
        return state.changed(copy -> copy.buckets = copy.buckets.with(name, properties));
    }
}
