package coterie.replication.membership.metadata;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.ReplicationFactors;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.RingChangeResult.Reason;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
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
 * @param lease the length of ring leases, which is binding from {@link ClusterVersion#V0_3}
 * @param version the release whose features the cluster may use
 */
public record ClusterMetadata(
        Membership membership,
        SortedMap<NodeId, MemberAddress> addresses,
        SortedMap<String, BucketProperties> buckets,
        @Nullable ClusterId id,
        StrongKeyMetadata strong,
        SortedMap<String, Credential> credentials,
        LeaseMetadata lease,
        ClusterVersion version) {

    /** The most buckets of which the properties may be set. */
    public static final int MAX_BUCKETS = 10_000;

    public static final int MAX_CREDENTIALS = 1_000;

    public ClusterMetadata {
        credentials = Collections.unmodifiableSortedMap(new TreeMap<>(credentials));
        addresses = Collections.unmodifiableSortedMap(new TreeMap<>(addresses));
        buckets = Collections.unmodifiableSortedMap(new TreeMap<>(buckets));
        // No command sets this version: it begins with the first use of one of its features.
        if (id != null || strong.hasCopies() || !credentials.isEmpty()) {
            version = version.max(ClusterVersion.V0_2);
        }
    }

    /** Of a cluster without an id of its own, and without strong keys. */
    public ClusterMetadata(
            Membership membership,
            SortedMap<NodeId, MemberAddress> addresses,
            SortedMap<String, BucketProperties> buckets) {
        this(
                membership,
                addresses,
                buckets,
                null,
                StrongKeyMetadata.NONE,
                new TreeMap<>(),
                LeaseMetadata.DEFAULT,
                ClusterVersion.V0_1);
    }

    /** Of a cluster that begins. */
    public static ClusterMetadata initial(Ring ring, Map<NodeId, MemberAddress> addresses) {
        return new ClusterMetadata(
                Membership.initial(ring), new TreeMap<>(addresses), new TreeMap<>());
    }

    /** Of a cluster that begins, where it is of no account where its members are found. */
    public static ClusterMetadata initial(Ring ring) {
        return initial(ring, Map.of());
    }

    /** The properties of a bucket: those set, or the defaults. */
    public BucketProperties bucket(String name) {
        return buckets.getOrDefault(name, BucketProperties.DEFAULT);
    }

    /** Whether the features and formats of a version may be used. */
    public boolean supports(ClusterVersion required) {
        return version.isAtLeast(required);
    }

    /** The same metadata with at least this version. */
    public ClusterMetadata upgradedTo(ClusterVersion least) {
        return new ClusterMetadata(
                membership, addresses, buckets, id, strong, credentials, lease, version.max(least));
    }

    /** What comes of a command. */
    public CommandResult apply(Command command) {
        return switch (command) {
            case Command.Begin begin -> begin(begin);
            case Command.SetMember set -> reshape(List.of(set));
            case Command.SetMembers set -> reshape(set.each());
            case Command.SetLease set -> set(set);
            case Command.Upgrade upgrade -> upgrade(upgrade);
            case Command.Advance advance -> advance(advance);
            case Command.Cancel _ -> settle(membership.cancel(), addresses);
            case Command.SetBucket set -> set(set);
            case Command.RemoveBucket remove -> remove(remove);
            case Command.Dropped dropped ->
                    with(membership.dropped(dropped.member(), dropped.since()), addresses);
            case Command.Relocate relocate -> relocate(relocate);
            case Command.NewGeneration on ->
                    withNewFeeds(on.epoch()).with(membership.goingOnAt(on.epoch()), addresses);
            case Command.Identify identify -> identify(identify.id());
            case Command.SetDisk set -> set(set);
            case Command.SetStrongCopies set -> with(membership, strong.withCopies(set.copies()));
            case Command.AcceptLoss accept -> acceptLoss(accept.at());
            case Command.AddCredential add -> add(add.credential());
            case Command.RevokeCredential revoke -> revoke(revoke.name());
        };
    }

    /** A restored or recovered cluster may lack writes that consumers have seen. */
    private ClusterMetadata withNewFeeds(Epoch epoch) {
        TreeMap<String, BucketProperties> renewed = new TreeMap<>(buckets);
        renewed.replaceAll((_, one) ->
                one.withFeed(one.changesMillis(), (one.feedId() + 2 * epoch.value()) | 1));
        return new ClusterMetadata(
                membership, addresses, renewed, id, strong, credentials, lease, version);
    }

    /** An id is given once: whoever comes second has heard of no other one. */
    private CommandResult identify(ClusterId wished) {
        return id != null
                ? unchanged()
                : new CommandResult(
                        new ClusterMetadata(
                                membership,
                                addresses,
                                buckets,
                                wished,
                                strong,
                                credentials,
                                lease,
                                version),
                        null);
    }

    private CommandResult begin(Command.Begin begin) {
        MemberAddress address = begin.address();
        SortedMap<NodeId, MemberAddress> known = addresses;
        if (address != null) {
            known = new TreeMap<>(addresses);
            known.putIfAbsent(begin.change().subject(), address);
        }
        return begin(begin.change(), known);
    }

    private CommandResult begin(RingChange change, SortedMap<NodeId, MemberAddress> known) {
        CommandResult applied = settle(membership.propose(change, largestN()), known);
        return change instanceof RingChange.Several && applied.rejected() == null
                ? new CommandResult(applied.state().upgradedTo(ClusterVersion.V0_3), null)
                : applied;
    }

    private CommandResult upgrade(Command.Upgrade upgrade) {
        return upgrade.at().equals(membership.epoch())
                ? new CommandResult(upgradedTo(upgrade.version()), null)
                : unchanged();
    }

    /** The same state with this lease. */
    public ClusterMetadata with(LeaseMetadata other) {
        return new ClusterMetadata(
                        membership, addresses, buckets, id, strong, credentials, other, version)
                .upgradedTo(ClusterVersion.V0_3);
    }

    /** A new length starts an epoch, so that the leader can tell who has adopted it. */
    private CommandResult set(Command.SetLease set) {
        if (!set.at().equals(membership.epoch())) {
            return unchanged();
        }
        if (set.nanos() == lease.heldNanos()) {
            return new CommandResult(with(new LeaseMetadata(set.nanos(), set.nanos())), null);
        }
        LeaseMetadata next =
                new LeaseMetadata(set.nanos(), Math.max(set.nanos(), lease.awaitedNanos()));
        return with(next).with(membership.goingOnAt(set.at().next()), strong);
    }

    /** Of somebody unknown nothing is known to keep, and the wish is rejected. */
    private CommandResult reshape(List<Command.SetMember> each) {
        List<RingChange> parts = new ArrayList<>();
        for (Command.SetMember set : each) {
            Member was = membership.ring().member(set.member()).orElse(Member.of(set.member()));
            parts.add(new RingChange.Reshape(set.appliedTo(was)));
        }
        return begin(RingChange.of(parts), addresses);
    }

    /** The default counts, too: a bucket whose properties were not set may be in use. */
    private int largestN() {
        int largest = BucketProperties.DEFAULT.n();
        for (BucketProperties properties : buckets.values()) {
            largest = Math.max(largest, properties.n());
        }
        return largest;
    }

    private CommandResult advance(Command.Advance advance) {
        boolean isDue =
                membership.undertaking() != null && advance.from().equals(membership.epoch());
        return isDue ? with(membership.advanced(), addresses) : unchanged();
    }

    private CommandResult set(Command.SetBucket set) {
        if (!buckets.containsKey(set.bucket()) && buckets.size() >= MAX_BUCKETS) {
            return rejected(
                    Reason.CONFLICT,
                    MAX_BUCKETS + " buckets already have properties, which is the limit");
        }
        TreeMap<String, BucketProperties> changed = new TreeMap<>(buckets);
        BucketProperties before = bucket(set.bucket());
        // Until the copies are agreed on, a member may run a version whose state has no earlier n.
        boolean remembers = strong.hasCopies() && !set.forgets();
        BucketProperties wanted = set.properties();
        changed.put(
                set.bucket(),
                continuingFeed(before, set)
                        .after(
                                remembers
                                        ? before.earlierN().with(before.n())
                                        : ReplicationFactors.NONE));
        ClusterVersion next = wanted.isExtended() ? version.max(ClusterVersion.V0_3) : version;
        return new CommandResult(
                new ClusterMetadata(
                        membership, addresses, changed, id, strong, credentials, lease, next),
                null);
    }

    /**
     * A lower retention starts a new feed, or a node that has not heard of it would accept a cursor
     * whose tombstones the replicas have purged.
     */
    private BucketProperties continuingFeed(BucketProperties before, Command.SetBucket set) {
        long millis = set.properties().changesMillis();
        if (before.feedId() == 0 || millis < before.changesMillis()) {
            return set.properties();
        }
        BucketProperties continued = set.properties().withFeed(millis, before.feedId());
        if (millis == before.changesMillis()) {
            return continued.withOldestCursor(before.oldestCursorMillis());
        }
        return set.atMillis() != 0 && supports(ClusterVersion.V0_4)
                ? continued.withOldestCursor(before.oldestCursorAt(set.atMillis()))
                : set.properties();
    }

    /** Raising the version keeps out releases that ignore this command. */
    private CommandResult remove(Command.RemoveBucket remove) {
        if (!buckets.containsKey(remove.bucket())) {
            return unchanged();
        }
        TreeMap<String, BucketProperties> left =
                new TreeMap<>(
                        set(new Command.SetBucket(
                                        remove.bucket(),
                                        BucketProperties.DEFAULT,
                                        remove.forgets()))
                                .state()
                                .buckets());
        left.remove(remove.bucket(), BucketProperties.DEFAULT);
        return new CommandResult(
                new ClusterMetadata(
                                membership,
                                addresses,
                                left,
                                id,
                                strong,
                                credentials,
                                lease,
                                version)
                        .upgradedTo(ClusterVersion.V0_3),
                null);
    }

    private CommandResult relocate(Command.Relocate relocate) {
        if (!addresses.containsKey(relocate.member())) {
            return rejected(Reason.UNKNOWN_MEMBER, relocate.member() + " is not a member");
        }
        TreeMap<NodeId, MemberAddress> changed = new TreeMap<>(addresses);
        changed.put(relocate.member(), relocate.address());
        return with(membership, changed);
    }

    /** A change of the ring that is in progress stays at its step, and begins that again. */
    private CommandResult set(Command.SetDisk set) {
        NodeId member = set.member();
        if (!membership.states().containsKey(member)) {
            return rejected(Reason.UNKNOWN_MEMBER, member + " is not a member");
        }
        RegisteredDisk before = strong.disks().get(member);
        if (before != null && before.id() == set.disk()) {
            return unchanged();
        }
        Epoch next = membership.epoch().next();
        RegisteredDisk disk = new RegisteredDisk(set.disk(), before == null ? null : next);
        Membership after = before == null ? membership : membership.goingOnAt(next);
        return with(after, strong.withDisk(member, disk));
    }

    /** A command that comes late would accept a loss of which the operator never heard. */
    private CommandResult acceptLoss(Epoch at) {
        if (!at.equals(membership.epoch())) {
            return rejected(
                    Reason.CONFLICT,
                    "the epoch is "
                            + membership.epoch()
                            + ", not "
                            + at
                            + "; check the status again");
        }
        if (!strong.areInUse()) {
            return rejected(Reason.CONFLICT, "this cluster has never had strong keys");
        }
        return with(membership.goingOnAt(at.next()), strong.withLossAcceptedAt(at.next()));
    }

    private CommandResult add(Credential credential) {
        SortedMap<String, Credential> more = new TreeMap<>(credentials);
        if (more.put(credential.name(), credential) != null) {
            return rejected(
                    Reason.CONFLICT,
                    "the name '" + credential.name() + "' is taken; revoke it first");
        }
        return more.size() > MAX_CREDENTIALS
                ? rejected(
                        Reason.CONFLICT,
                        "there are " + MAX_CREDENTIALS + " tokens, which is the limit")
                : withCredentials(more);
    }

    private CommandResult revoke(String name) {
        SortedMap<String, Credential> fewer = new TreeMap<>(credentials);
        return fewer.remove(name) == null
                ? rejected(Reason.UNKNOWN_MEMBER, "there is no token '" + name + "'")
                : withCredentials(fewer);
    }

    /** An admin always remains, so the cluster neither locks everybody out nor falls open. */
    private CommandResult withCredentials(SortedMap<String, Credential> next) {
        if (next.values().stream().noneMatch(one -> one.may(Grant.Role.ADMIN, Grant.ALL))) {
            return rejected(
                    Reason.CONFLICT,
                    "no token would have the role admin:*; create such a token first");
        }
        return new CommandResult(
                new ClusterMetadata(
                        membership, addresses, buckets, id, strong, next, lease, version),
                null);
    }

    private CommandResult settle(RingChangeResult verdict, SortedMap<NodeId, MemberAddress> known) {
        return switch (verdict) {
            case RingChangeResult.Accepted accepted -> with(accepted.next(), known);
            case RingChangeResult.Rejected rejected -> new CommandResult(this, rejected);
        };
    }

    /** Of those who have gone neither the address nor the disk is kept. */
    private CommandResult with(Membership next, SortedMap<NodeId, MemberAddress> known) {
        TreeMap<NodeId, MemberAddress> left = new TreeMap<>(known);
        left.keySet().removeAll(next.former());
        StrongKeyMetadata kept = strong.passing(membership, next);
        return new CommandResult(
                new ClusterMetadata(next, left, buckets, id, kept, credentials, lease, version),
                null);
    }

    private CommandResult with(Membership next, StrongKeyMetadata terms) {
        return new CommandResult(
                new ClusterMetadata(
                        next, addresses, buckets, id, terms, credentials, lease, version),
                null);
    }

    private CommandResult unchanged() {
        return new CommandResult(this, null);
    }

    private CommandResult rejected(Reason reason, String detail) {
        return new CommandResult(this, new RingChangeResult.Rejected(reason, detail));
    }
}
