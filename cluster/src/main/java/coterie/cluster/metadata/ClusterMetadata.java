package coterie.cluster.metadata;

import static coterie.cluster.metadata.CommandResult.accepted;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumChange;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.RingChangeResult.Reason;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The cluster metadata after some prefix of the metadata log. It is immutable and a pure function
 * of the initial state and the commands, so all nodes that have applied the same prefix have the
 * same value.
 *
 * @param membership the members and the ring
 * @param addresses the addresses of the members, including those that are joining or leaving
 * @param buckets the properties of each configured bucket
 * @param id the cluster's unique random id, or null until it is committed: the initial members
 *     share only the member list that they were given
 * @param strong the metadata of strong keys
 * @param credentials by name; while there are none, access is unrestricted
 * @param lease the length of ring leases
 * @param version the release whose features the cluster may use
 * @param isSloppyByDefault whether the cluster still has the default quorum of the versions before
 *     0.10. Only {@link Command.HintsDrained} ends that
 */
public record ClusterMetadata(
        Membership membership,
        SortedMap<NodeId, MemberAddress> addresses,
        BucketTable buckets,
        @Nullable ClusterId id,
        StrongKeyMetadata strong,
        SortedMap<String, Credential> credentials,
        LeaseMetadata lease,
        MemberDirectories directories,
        RangeLosses losses,
        ClusterVersion version,
        boolean isSloppyByDefault) {
    /** The maximum number of buckets with configured properties. */
    public static final int MAX_BUCKETS = 10_000;

    public static final int MAX_CREDENTIALS = 1_000;

    public ClusterMetadata {
        credentials = Collections.unmodifiableSortedMap(new TreeMap<>(credentials));
        addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    }

    /** A mutable copy, so that only this class lists all components. */
    final class Builder {
        Membership membership = membership();
        SortedMap<NodeId, MemberAddress> addresses = addresses();
        BucketTable buckets = buckets();
        @Nullable ClusterId id = id();
        StrongKeyMetadata strong = strong();
        SortedMap<String, Credential> credentials = credentials();
        LeaseMetadata lease = lease();
        MemberDirectories directories = directories();
        RangeLosses losses = losses();
        ClusterVersion version = version();
        boolean isSloppyByDefault = isSloppyByDefault();
    }

    ClusterMetadata changed(Consumer<Builder> change) {
        Builder copy = new Builder();
        change.accept(copy);
        return new ClusterMetadata(
                copy.membership,
                copy.addresses,
                copy.buckets,
                copy.id,
                copy.strong,
                copy.credentials,
                copy.lease,
                copy.directories,
                copy.losses,
                copy.version,
                copy.isSloppyByDefault);
    }

    /** Returns the metadata of a newly bootstrapped cluster. */
    public static ClusterMetadata initial(Ring ring, Map<NodeId, MemberAddress> addresses) {
        return new ClusterMetadata(
                Membership.initial(ring),
                new TreeMap<>(addresses),
                BucketTable.of(Map.of()),
                null,
                StrongKeyMetadata.NONE,
                new TreeMap<>(),
                LeaseMetadata.DEFAULT,
                MemberDirectories.NONE,
                RangeLosses.NONE,
                ClusterVersion.PREVIOUS,
                false);
    }

    /** Returns the metadata of a newly bootstrapped cluster, without member addresses. */
    public static ClusterMetadata initial(Ring ring) {
        return initial(ring, Map.of());
    }

    /** Returns the bucket's configured properties, or the defaults. */
    public BucketProperties bucket(String name) {
        return buckets.getOrDefault(name, defaults());
    }

    /** The properties of a bucket that was never configured. */
    public BucketProperties defaults() {
        return isSloppyByDefault ? BucketProperties.SLOPPY_DEFAULT : BucketProperties.DEFAULT;
    }

    /**
     * The properties that a replica uses for the bucket's requests. While hints are drained, a peer
     * that already serves may forward one. It must be strict, or the drain would prove nothing.
     */
    public BucketProperties bucketInEffect(String name) {
        return isDrainingHints() ? bucket(name).strictIfOverlapping() : bucket(name);
    }

    /**
     * Whether the cluster is in the last step of its migration, in which writes that fallbacks have
     * acknowledged may still be only in hints. Nodes repair and change the ring, but serve no data.
     */
    public boolean isDrainingHints() {
        return isSloppyByDefault && !needsMigration();
    }

    /** Whether the upgrade to this build's version is complete. */
    public boolean isUpgradeFinal() {
        return supports(ClusterVersion.LATEST) && !isSloppyByDefault;
    }

    /**
     * Whether only an operator may begin the migration. With several regions, a strict quorum spans
     * them, so the operator may want to choose a local one first.
     */
    public boolean needsOperatorToUpgrade() {
        return needsMigration() && membership.ring().hasSeveralRegions();
    }

    /** Every N that the buckets' keys may have. */
    public SortedSet<Integer> replicaCounts() {
        SortedSet<Integer> counts = new TreeSet<>(List.of(BucketProperties.DEFAULT.n()));
        buckets.values()
                .forEach(bucket -> counts.addAll(bucket.earlierN().with(bucket.n()).values()));
        return counts;
    }

    /** The largest N of any request that does not name its own. */
    public int largestConfiguredN() {
        return Math.max(replicaCounts().getLast(), strong.replicaCount());
    }

    /** Whether the features and formats of a version may be used. */
    public boolean supports(ClusterVersion required) {
        return version.isAtLeast(required);
    }

    /** Whether the version is so old that nodes must raise it before they serve. */
    public boolean needsMigration() {
        return !supports(ClusterVersion.PREVIOUS);
    }

    /**
     * Whether an operator who has seen this epoch may still accept losses. The epochs that lost
     * ranges begin do not count. Stored logs replay with this rule, so it cannot change.
     */
    public boolean allowsAcceptanceAt(Epoch seen) {
        long current = membership.epoch().value();
        long first = losses.epochs().last() == current ? losses.epochs().first() : current;
        return first <= seen.value() && seen.value() <= current;
    }

    /**
     * Whether the fencing floor comes from node backups, and no member has started since. Every
     * cluster that is restored from those backups has the same floor, so the first member raises it
     * before it registers its directory.
     */
    public boolean hasProvisionalFencingFloor() {
        return strong.fencingFloor() > 0 && directories.byMember().isEmpty();
    }

    boolean isAt(Epoch epoch) {
        return epoch.equals(membership.epoch());
    }

    /** Returns a copy with at least this version. */
    public ClusterMetadata upgradedTo(ClusterVersion minimum) {
        return changed(copy -> copy.version = version.max(minimum));
    }

    /**
     * Returns a copy for a cluster that is restored with data from the time of the older metadata.
     * Each change of n or w since then is in progress again.
     */
    public ClusterMetadata coveringDataOf(ClusterMetadata older) {
        TreeMap<String, BucketProperties> changed = new TreeMap<>(buckets);
        Set<String> names = new TreeSet<>(buckets.keySet());
        names.addAll(older.buckets.keySet());
        for (String name : names) {
            BucketProperties bucket = bucket(name);
            QuorumChange change =
                    bucket.quorumChange().and(QuorumChange.between(older.bucket(name), bucket));
            if (change.isInProgress()) {
                changed.put(
                        name,
                        bucket.withQuorumChange(
                                buckets.containsKey(name) ? change : change.removingBucket()));
            }
        }
        return changed(copy -> copy.buckets = BucketTable.of(changed));
    }

    public ClusterMetadata with(LeaseMetadata newLease) {
        return changed(copy -> copy.lease = newLease);
    }

    public ClusterMetadata with(Membership next) {
        return changed(copy -> copy.membership = next);
    }

    ClusterMetadata with(StrongKeyMetadata next) {
        return changed(copy -> copy.strong = next);
    }

    ClusterMetadata with(RangeLosses next) {
        return changed(copy -> copy.losses = next);
    }

    /** Also drops the addresses and registered disks of former members. */
    ClusterMetadata adopt(Membership next) {
        return changed(copy -> {
            copy.membership = next;
            copy.addresses = new TreeMap<>(addresses);
            copy.addresses.keySet().removeAll(next.formerMembers());
            copy.strong = strong.afterMembershipChange(membership, next);
            copy.directories = directories.without(next.formerMembers());
            copy.losses = losses.without(next.formerMembers());
        });
    }

    ClusterMetadata inNextEpoch() {
        return with(membership.skipToEpoch(membership.epoch().next()));
    }

    /** Only for metadata that needs no migration. */
    public CommandResult apply(Command command) {
        MemberRules members = new MemberRules(this, membership);
        return switch (command) {
            case Command.ChangeRing change -> members.changeRing(change, false);
            case Command.Postpone(Command.ChangeRing change) -> members.changeRing(change, true);
            case Command.StepBack(Epoch from) ->
                    accepted(isAt(from) ? adopt(membership.stepBack()) : this);
            case Command.Advance(Epoch from) -> accepted(isAt(from) ? members.advance() : this);
            case Command.Cancel _ -> members.adopt(membership.cancel());
            case Command.ContinueWithout(RingChange change, Set<NodeId> absent) ->
                    members.adopt(membership.continueWithout(change, absent, largestConfiguredN()));
            case Command.CaughtUp(NodeId member, Set<PartitionId> partitions, Epoch at) ->
                    accepted(with(membership.withCaughtUp(member, partitions, at)));
            case Command.Dropped(NodeId member, Epoch since) ->
                    accepted(adopt(membership.withDropCompleted(member, since)));
            case Command.NewGeneration(Epoch epoch) ->
                    accepted(
                            new BucketRules(this)
                                    .renewFeeds(epoch)
                                    .adopt(membership.skipToEpoch(epoch)));
            case Command.BeginEpoch _ -> accepted(inNextEpoch());
            case Command.Relocate relocate -> members.changeAddress(relocate);
            case Command.SetDisk set -> members.set(set);
            case Command.SetDirectory set -> accepted(members.set(set));
            case Command.SetLease set -> accepted(isAt(set.at()) ? members.set(set) : this);
            case Command.OnBucket onBucket -> new BucketRules(this).apply(onBucket);
            case Command.HintsDrained(Epoch at) ->
                    accepted(
                            isDrainingHints() && isAt(at)
                                    ? new BucketRules(this).makeStrict()
                                    : this);
            case Command.Upgrade(ClusterVersion to, Epoch at) ->
                    accepted(isAt(at) ? upgradedTo(to) : this);
            case Command.Identify(ClusterId proposed) ->
                    accepted(id == null ? changed(copy -> copy.id = proposed) : this);
            case Command.SetStrongCopies(int copies) ->
                    accepted(with(strong.withReplicaCount(copies)));
            case Command.RaiseFencingFloor(long floor) ->
                    accepted(with(strong.withFencingFloorAtLeast(floor)));
            case Command.AcceptLoss(Epoch at) -> new LossRules(this).acceptStrongLoss(at);
            case Command.OnRanges onRanges -> new LossRules(this).apply(onRanges);
            case Command.AddCredential(Credential added) -> new CredentialRules(this).add(added);
            case Command.RevokeCredential(String name) -> new CredentialRules(this).revoke(name);
        };
    }

    CommandResult conflict(String detail) {
        return rejected(Reason.CONFLICT, detail);
    }

    CommandResult rejected(Reason reason, String detail) {
        return new CommandResult(this, new RingChangeResult.Rejected(reason, detail));
    }
}
