package coterie.cluster.metadata;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.QuorumChange;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.PostponedChange;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.RingChangeResult.Reason;
import java.util.ArrayList;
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

    /** More fencing tokens than a lock issues in 30 years at 100 per second. */
    private static final long TOKENS_SKIPPED_BY_LOSS = 100_000_000_000L;

    public ClusterMetadata {
        credentials = Collections.unmodifiableSortedMap(new TreeMap<>(credentials));
        addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
    }

    /** Creates metadata without a cluster id or strong keys. */
    public ClusterMetadata(
            Membership membership,
            SortedMap<NodeId, MemberAddress> addresses,
            SortedMap<String, BucketProperties> buckets) {
        this(
                membership,
                addresses,
                BucketTable.of(buckets),
                null,
                StrongKeyMetadata.NONE,
                new TreeMap<>(),
                LeaseMetadata.DEFAULT,
                MemberDirectories.NONE,
                RangeLosses.NONE,
                ClusterVersion.PREVIOUS,
                false);
    }

    /** A mutable copy, so that only this class lists all components. */
    private final class Builder {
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

        ClusterMetadata build() {
            return new ClusterMetadata(
                    membership,
                    addresses,
                    buckets,
                    id,
                    strong,
                    credentials,
                    lease,
                    directories,
                    losses,
                    version,
                    isSloppyByDefault);
        }
    }

    private ClusterMetadata changed(Consumer<Builder> change) {
        Builder builder = new Builder();
        change.accept(builder);
        return builder.build();
    }

    /** Returns the metadata of a newly bootstrapped cluster. */
    public static ClusterMetadata initial(Ring ring, Map<NodeId, MemberAddress> addresses) {
        return new ClusterMetadata(
                Membership.initial(ring), new TreeMap<>(addresses), new TreeMap<>());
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
        return withBuckets(changed);
    }

    /** Only for metadata that needs no migration. */
    public CommandResult apply(Command command) {
        return switch (command) {
            case Command.ChangeRing change -> changeRing(change, false);
            case Command.Postpone(Command.ChangeRing change) -> changeRing(change, true);
            case Command.StepBack(Epoch from) ->
                    from.equals(membership.epoch())
                            ? with(membership.stepBack(), addresses)
                            : unchanged();
            case Command.SetLease set -> set(set);
            case Command.Upgrade upgrade -> upgrade(upgrade);
            case Command.HintsDrained drained -> makeBucketsStrict(drained);
            case Command.Advance advance -> advanceRingChange(advance);
            case Command.Cancel _ -> applyRingChangeResult(membership.cancel(), addresses);
            case Command.OnMissedChanges missed -> applyToMissedChanges(missed);
            case Command.SetBucket set -> set(set);
            case Command.RemoveBucket remove -> removeBucket(remove);
            case Command.PatchBucket patch -> patchBucket(patch);
            case Command.BeginEmptinessCheck check -> beginCheck(check);
            case Command.ClearEarlierN clear -> clearEarlierN(clear);
            case Command.Dropped dropped ->
                    with(
                            membership.withDropCompleted(dropped.member(), dropped.since()),
                            addresses);
            case Command.Relocate relocate -> changeAddress(relocate);
            case Command.NewGeneration generation ->
                    withNewFeeds(generation.epoch())
                            .with(membership.skipToEpoch(generation.epoch()), addresses);
            case Command.Identify identify -> setClusterId(identify.id());
            case Command.SetDisk set -> set(set);
            case Command.SetDirectory set -> set(set);
            case Command.BeginEpoch _ -> beginEpoch();
            case Command.SetStrongCopies set ->
                    with(membership, strong.withReplicaCount(set.copies()));
            case Command.AcceptLoss accept -> acceptLoss(accept.at());
            case Command.OnRanges onRanges -> applyToRanges(onRanges);
            case Command.RaiseFencingFloor raise ->
                    with(membership, strong.withFencingFloorAtLeast(raise.floor()));
            case Command.AddCredential add -> addCredential(add.credential());
            case Command.RevokeCredential revoke -> revokeCredential(revoke.name());
        };
    }

    /**
     * Invalidates all change feed cursors, because a restored or recovered cluster may lack writes
     * that consumers have seen.
     */
    private ClusterMetadata withNewFeeds(Epoch epoch) {
        TreeMap<String, BucketProperties> renewed = new TreeMap<>(buckets);
        renewed.replaceAll((_, properties) ->
                properties.withFeed(
                        properties.changesMillis(), (properties.feedId() + 2 * epoch.value()) | 1));
        return withBuckets(renewed);
    }

    /** Sets the cluster id. The first proposal wins, and later ones are ignored. */
    private CommandResult setClusterId(ClusterId proposedId) {
        return id != null
                ? unchanged()
                : new CommandResult(changed(copy -> copy.id = proposedId), null);
    }

    private SortedMap<NodeId, MemberAddress> addressesWith(Command.Begin begin) {
        MemberAddress address = begin.address();
        SortedMap<NodeId, MemberAddress> newAddresses = addresses;
        if (address != null) {
            newAddresses = new TreeMap<>(addresses);
            newAddresses.putIfAbsent(begin.change().subject(), address);
        }
        return newAddresses;
    }

    private CommandResult changeRing(Command.ChangeRing command, boolean isPostponed) {
        RingChange change =
                switch (command) {
                    case Command.Begin begin -> begin.change();
                    case Command.SetMember set -> reshaping(List.of(set));
                    case Command.SetMembers set -> reshaping(set.each());
                };
        return applyRingChangeResult(
                isPostponed
                        ? membership.postpone(change, largestN())
                        : membership.propose(change, largestN()),
                command instanceof Command.Begin begin ? addressesWith(begin) : addresses);
    }

    private CommandResult upgrade(Command.Upgrade upgrade) {
        return upgrade.at().equals(membership.epoch())
                ? new CommandResult(upgradedTo(upgrade.version()), null)
                : unchanged();
    }

    private CommandResult makeBucketsStrict(Command.HintsDrained drained) {
        if (!isDrainingHints() || !drained.at().equals(membership.epoch())) {
            return unchanged();
        }
        TreeMap<String, BucketProperties> strict = new TreeMap<>(buckets);
        strict.replaceAll((_, bucket) -> bucket.strictIfOverlapping());
        return new CommandResult(
                withBuckets(strict).changed(copy -> copy.isSloppyByDefault = false), null);
    }

    /** Returns a copy with this lease. */
    public ClusterMetadata with(LeaseMetadata newLease) {
        return changed(copy -> copy.lease = newLease);
    }

    /**
     * A new lease length starts an epoch, so that the leader can tell which members have adopted
     * it.
     */
    private CommandResult set(Command.SetLease command) {
        if (!command.at().equals(membership.epoch())) {
            return unchanged();
        }
        if (command.nanos() == lease.durationNanos()) {
            return new CommandResult(
                    with(new LeaseMetadata(command.nanos(), command.nanos())), null);
        }
        LeaseMetadata next =
                new LeaseMetadata(
                        command.nanos(), Math.max(command.nanos(), lease.leaderWaitNanos()));
        return with(next).with(membership.skipToEpoch(command.at().next()), strong);
    }

    /** An unknown member gets placeholder attributes here, and the change is then rejected. */
    private RingChange reshaping(List<Command.SetMember> commands) {
        List<RingChange> parts = new ArrayList<>();
        for (Command.SetMember command : commands) {
            Member current =
                    membership.ring().member(command.member()).orElse(Member.of(command.member()));
            parts.add(new RingChange.Reshape(command.appliedTo(current)));
        }
        return RingChange.of(parts);
    }

    /** Includes the default N, because a bucket without configured properties may be in use. */
    private int largestN() {
        int largest = BucketProperties.DEFAULT.n();
        for (BucketProperties properties : buckets.values()) {
            largest = Math.max(largest, properties.n());
        }
        return largest;
    }

    private CommandResult advanceRingChange(Command.Advance advance) {
        PendingRingChange pending = membership.pendingChange();
        if (!membership.hasChange() || !advance.from().equals(membership.epoch())) {
            return unchanged();
        }
        if (pending == null) {
            return with(membership.resume(largestN()), addresses);
        }
        boolean isSwitch = pending.step() == PendingRingChange.Step.BEGIN && !pending.isCancelled();
        return with(isSwitch ? losses.afterGivingUp(pending.deadMembers(), this) : losses)
                .with(membership.advance(), addresses);
    }

    private CommandResult applyToMissedChanges(Command.OnMissedChanges command) {
        return switch (command) {
            case Command.ContinueWithout(RingChange change, Set<NodeId> members) ->
                    applyRingChangeResult(
                            membership.continueWithout(change, members, largestConfiguredN()),
                            addresses);
            case Command.CaughtUp(NodeId member, Set<PartitionId> partitions, Epoch at) ->
                    with(membership.withCaughtUp(member, partitions, at), strong);
        };
    }

    ClusterMetadata sloppyByDefault() {
        return changed(copy -> copy.isSloppyByDefault = true);
    }

    ClusterMetadata with(PostponedChange postponed) {
        return changed(copy -> copy.membership = membership.with(membership.ring(), postponed));
    }

    public ClusterMetadata with(MissedChanges missed) {
        return with(membership.with(missed), strong).state();
    }

    private CommandResult beginEpoch() {
        return with(membership.skipToEpoch(membership.epoch().next()), strong);
    }

    private CommandResult applyToRanges(Command.OnRanges command) {
        return switch (command) {
            case Command.Damaged damaged ->
                    membership.states().containsKey(damaged.member()) && exist(damaged.partitions())
                            ? beginEpochWith(losses.apply(damaged, this))
                            : rejected(Reason.INVALID, "unknown member or partition in " + damaged);
            case Command.Compared compared ->
                    compared.at().equals(membership.epoch())
                            ? new CommandResult(with(losses.apply(compared)), null)
                            : unchanged();
            case Command.Lost lost ->
                    exist(lost.partitions())
                            ? beginEpochWith(losses.apply(lost, this))
                            : rejected(Reason.INVALID, "unknown partition in " + lost);
            case Command.AcceptLostRanges accept ->
                    accept.at().equals(membership.epoch())
                            ? beginEpochWith(losses.apply(accept))
                            : rejectedAsOutdated(accept.at());
        };
    }

    private CommandResult beginEpochWith(RangeLosses next) {
        return with(next.beginningEpochAfter(membership.epoch())).beginEpoch();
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

    private boolean exist(Set<PartitionId> partitions) {
        int count = membership.ring().partitioner().partitions();
        return partitions.stream().allMatch(partition -> partition.value() < count);
    }

    private ClusterMetadata with(RangeLosses next) {
        return changed(copy -> copy.losses = next);
    }

    private CommandResult set(Command.SetBucket command) {
        if (!buckets.containsKey(command.bucket()) && buckets.size() >= MAX_BUCKETS) {
            return rejected(
                    Reason.CONFLICT,
                    MAX_BUCKETS + " buckets already have properties, which is the limit");
        }
        List<NodeId> behind = membership.missedChanges().membersAffecting(command.properties().n());
        if (!behind.isEmpty()) {
            return rejected(
                    Reason.CONFLICT,
                    "n cannot exceed %s until %s have caught up with a ring change; start or remove them"
                            .formatted(membership.missedChanges().maxN(), behind));
        }
        BucketProperties before = bucket(command.bucket());
        QuorumChange change =
                command.forgets()
                        ? QuorumChange.NONE
                        : QuorumChange.between(before, command.properties());
        BucketProperties after = continueFeedIfPossible(before, command).withQuorumChange(change);
        return new CommandResult(withBucket(command.bucket(), after), null);
    }

    private CommandResult patchBucket(Command.PatchBucket patch) {
        Command.SetBucket values = patch.values();
        BucketProperties patched;
        try {
            patched = bucket(patch.bucket()).patched(patch.names(), values.properties());
        } catch (IllegalArgumentException e) {
            return rejected(Reason.INVALID, String.valueOf(e.getMessage()));
        }
        return set(
                new Command.SetBucket(
                        patch.bucket(), patched, values.forgets(), values.atMillis()));
    }

    /** Concurrent proofs share the first id instead of cancelling each other. */
    private CommandResult beginCheck(Command.BeginEmptinessCheck check) {
        QuorumChange change = bucket(check.bucket()).quorumChange();
        return change.checkId() != 0
                ? unchanged()
                : withQuorumChange(check.bucket(), change.withCheck(check.id()));
    }

    private CommandResult clearEarlierN(Command.ClearEarlierN clear) {
        return bucket(clear.bucket()).quorumChange().checkId() == clear.checkId()
                        && clear.at().equals(membership.epoch())
                        && membership.pendingChange() == null
                ? withQuorumChange(clear.bucket(), QuorumChange.NONE)
                : unchanged();
    }

    private CommandResult withQuorumChange(String name, QuorumChange change) {
        BucketProperties bucket = buckets.get(name);
        if (bucket == null) {
            return unchanged();
        }
        boolean isRemoved = bucket.quorumChange().removesBucket() && !change.isInProgress();
        return new CommandResult(
                withBucket(name, isRemoved ? null : bucket.withQuorumChange(change)), null);
    }

    /**
     * A lower retention starts a new feed. Otherwise a node that has not applied the change would
     * accept a cursor whose tombstones the replicas have purged.
     */
    private BucketProperties continueFeedIfPossible(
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

    private CommandResult removeBucket(Command.RemoveBucket remove) {
        if (!buckets.containsKey(remove.bucket())) {
            return unchanged();
        }
        BucketProperties reset =
                set(new Command.SetBucket(remove.bucket(), defaults(), remove.forgets()))
                        .state()
                        .bucket(remove.bucket());
        BucketProperties remaining =
                reset.equals(defaults())
                        ? null
                        : reset.withQuorumChange(reset.quorumChange().removingBucket());
        return new CommandResult(withBucket(remove.bucket(), remaining), null);
    }

    private CommandResult changeAddress(Command.Relocate relocate) {
        if (!addresses.containsKey(relocate.member())) {
            return rejected(Reason.UNKNOWN_MEMBER, relocate.member() + " is not a member");
        }
        TreeMap<NodeId, MemberAddress> changed = new TreeMap<>(addresses);
        changed.put(relocate.member(), relocate.address());
        return with(membership, changed);
    }

    /**
     * Replacing a disk starts a new epoch, in which a ring change in progress restarts its current
     * step.
     */
    private CommandResult set(Command.SetDisk command) {
        NodeId member = command.member();
        if (!membership.states().containsKey(member)) {
            return rejected(Reason.UNKNOWN_MEMBER, member + " is not a member");
        }
        RegisteredDisk before = strong.disks().get(member);
        if (before != null && before.id() == command.disk()) {
            return unchanged();
        }
        Epoch next = membership.epoch().next();
        RegisteredDisk disk = new RegisteredDisk(command.disk(), before == null ? null : next);
        Membership after = before == null ? membership : membership.skipToEpoch(next);
        return with(after, strong.withDisk(member, disk));
    }

    /** A delayed command could otherwise accept a loss that the operator has not seen. */
    private CommandResult rejectedAsOutdated(Epoch expectedEpoch) {
        return rejected(
                Reason.CONFLICT,
                "the epoch is %s, not %s; check the status again"
                        .formatted(membership.epoch(), expectedEpoch));
    }

    /**
     * Whether the fencing floor comes from node backups, and no member has started since. Every
     * cluster that is restored from those backups has the same floor, so the first member raises it
     * before it registers its directory.
     */
    public boolean hasProvisionalFencingFloor() {
        return strong.fencingFloor() > 0 && directories.byMember().isEmpty();
    }

    private CommandResult acceptLoss(Epoch expectedEpoch) {
        if (!allowsAcceptanceAt(expectedEpoch)) {
            return rejectedAsOutdated(expectedEpoch);
        }
        if (!strong.isInUse()) {
            return rejected(Reason.CONFLICT, "this cluster has never had strong keys");
        }
        Epoch next = membership.epoch().next();
        StrongKeyMetadata accepted = strong.withLossAcceptedAt(next);
        return withNewFeeds(next)
                .with(
                        membership.skipToEpoch(next),
                        accepted.withFencingFloorAtLeast(
                                strong.fencingFloor() + TOKENS_SKIPPED_BY_LOSS));
    }

    private CommandResult set(Command.SetDirectory command) {
        if (!membership.states().containsKey(command.member())) {
            return unchanged();
        }
        return new CommandResult(
                changed(copy -> copy.directories = directories.apply(command)), null);
    }

    private CommandResult addCredential(Credential credential) {
        SortedMap<String, Credential> updated = new TreeMap<>(credentials);
        if (updated.put(credential.name(), credential) != null) {
            return rejected(
                    Reason.CONFLICT,
                    "the name '" + credential.name() + "' is taken; revoke it first");
        }
        return updated.size() > MAX_CREDENTIALS
                ? rejected(
                        Reason.CONFLICT,
                        "there are " + MAX_CREDENTIALS + " tokens, which is the limit")
                : withCredentials(updated);
    }

    private CommandResult revokeCredential(String name) {
        SortedMap<String, Credential> updated = new TreeMap<>(credentials);
        return updated.remove(name) == null
                ? rejected(Reason.UNKNOWN_MEMBER, "there is no token '" + name + "'")
                : withCredentials(updated);
    }

    /**
     * Requires that an admin credential remains, so administrators cannot be locked out and access
     * control cannot turn off.
     */
    private CommandResult withCredentials(SortedMap<String, Credential> next) {
        if (next.values().stream()
                .noneMatch(credential -> credential.allows(Grant.Role.ADMIN, Grant.ALL))) {
            return rejected(
                    Reason.CONFLICT,
                    "no token would have the role admin:*; create such a token first");
        }
        return new CommandResult(changed(copy -> copy.credentials = next), null);
    }

    private CommandResult applyRingChangeResult(
            RingChangeResult result, SortedMap<NodeId, MemberAddress> newAddresses) {
        return switch (result) {
            case RingChangeResult.Accepted accepted -> with(accepted.newMembership(), newAddresses);
            case RingChangeResult.Rejected rejected -> new CommandResult(this, rejected);
        };
    }

    /** Also drops the addresses and registered disks of former members. */
    private CommandResult with(Membership next, SortedMap<NodeId, MemberAddress> newAddresses) {
        TreeMap<NodeId, MemberAddress> remainingAddresses = new TreeMap<>(newAddresses);
        remainingAddresses.keySet().removeAll(next.formerMembers());
        StrongKeyMetadata newStrongMetadata = strong.afterMembershipChange(membership, next);
        return new CommandResult(
                changed(copy -> {
                    copy.membership = next;
                    copy.addresses = remainingAddresses;
                    copy.strong = newStrongMetadata;
                    copy.directories = directories.without(next.formerMembers());
                    copy.losses = losses.without(next.formerMembers());
                }),
                null);
    }

    private CommandResult with(Membership next, StrongKeyMetadata newStrongMetadata) {
        return new CommandResult(
                changed(copy -> {
                    copy.membership = next;
                    copy.strong = newStrongMetadata;
                }),
                null);
    }

    private ClusterMetadata withBuckets(SortedMap<String, BucketProperties> changed) {
        return changed(copy -> copy.buckets = BucketTable.of(changed));
    }

    private ClusterMetadata withBucket(String name, @Nullable BucketProperties properties) {
        return changed(copy -> copy.buckets = buckets.with(name, properties));
    }

    private CommandResult unchanged() {
        return new CommandResult(this, null);
    }

    private CommandResult rejected(Reason reason, String detail) {
        return new CommandResult(this, new RingChangeResult.Rejected(reason, detail));
    }
}
