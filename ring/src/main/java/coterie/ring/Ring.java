package coterie.ring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The consistent-hashing ring: an immutable assignment of partitions to members, shared by every
 * node of the cluster.
 *
 * <p>A key's hash selects one of the equal partitions ({@link #partitioner}). Each partition has
 * one {@link #owner}, chosen by {@link PartitionAssigner}. A key is stored on the first N nodes of
 * its partition's {@link #preferenceList}. Each membership change creates a new ring with the next
 * {@link #epoch}.
 */
public final class Ring {

    private final Epoch epoch;
    private final Partitioner partitioner;
    private final List<Member> members;
    private final List<NodeId> owners;
    private final int nonStandbyCount;
    private final PreferenceLists preferenceLists;

    /** Filled on demand. Threads may race to store equal immutable values. */
    private final @Nullable Replicas[] replicas;

    private Ring(
            Epoch epoch, Collection<Member> members, Claimants claimants, List<NodeId> owners) {
        this.epoch = epoch;
        this.partitioner = new Partitioner(owners.size());
        this.members = members.stream().sorted().toList();
        this.owners = List.copyOf(owners);
        this.nonStandbyCount = (int) members.stream().filter(Member::canOwnPartitions).count();
        this.preferenceLists = new PreferenceLists(claimants, claimants.indexesOf(owners));
        this.replicas = new Replicas[owners.size()];
    }

    private Ring(Epoch epoch, Ring source) {
        this.epoch = epoch;
        this.partitioner = source.partitioner;
        this.members = source.members;
        this.owners = source.owners;
        this.nonStandbyCount = source.nonStandbyCount;
        this.preferenceLists = source.preferenceLists;
        this.replicas = source.replicas;
    }

    /**
     * Creates the first ring of a cluster. The order of the members does not affect the result.
     *
     * @param members members with distinct ids, at least one of which has a weight above 0
     * @param partitions a power of two from 1 to {@value Partitioner#MAX_PARTITIONS}
     * @throws IllegalArgumentException if an argument violates these rules
     */
    public static Ring initial(Collection<Member> members, int partitions) {
        Claimants claimants = Claimants.from(members);
        return new Ring(
                Epoch.FIRST,
                members,
                claimants,
                PartitionAssigner.initial(claimants, new Partitioner(partitions)));
    }

    /**
     * Returns the next epoch's ring for a new set of members, moving as few partitions as possible.
     *
     * @param members all members after the change; their ids must be distinct, and at least one
     *     must have a weight above 0
     * @throws IllegalArgumentException if the members violate these rules
     */
    public Ring next(Collection<Member> members) {
        Claimants claimants = Claimants.from(members);
        return new Ring(
                epoch.next(), members, claimants, PartitionAssigner.rebalance(claimants, owners));
    }

    /**
     * Returns the next epoch's ring, in which a node takes over a member's partitions and weight
     * but keeps its own zone.
     *
     * @param replaced the member that leaves
     * @param replacement a standby or a new node; its weight is ignored
     * @throws IllegalArgumentException if {@code replaced} is not a member
     */
    public Ring replacing(NodeId replaced, Member replacement) {
        Member replacedMember =
                member(replaced)
                        .orElseThrow(
                                () -> new IllegalArgumentException(replaced + " is not a member"));
        List<Member> newMembers = new ArrayList<>(members);
        newMembers.removeIf(
                member -> member.equals(replacedMember) || member.id().equals(replacement.id()));
        newMembers.add(new Member(replacement.id(), replacement.zone(), replacedMember.weight()));
        return of(
                epoch.next(),
                newMembers,
                owners.stream()
                        .map(owner -> owner.equals(replaced) ? replacement.id() : owner)
                        .toList());
    }

    /**
     * Reconstructs a ring from a stored assignment.
     *
     * @param owners the owner of each partition, which must be a member with a weight above 0
     * @throws IllegalArgumentException if the members or owners are invalid
     */
    public static Ring of(Epoch epoch, Collection<Member> members, List<NodeId> owners) {
        Claimants claimants = Claimants.from(members);
        for (int owner : claimants.indexesOf(owners)) {
            if (owner == Placement.NO_OWNER) {
                throw new IllegalArgumentException(
                        "every partition's owner must be a member with a weight above 0");
            }
        }
        return new Ring(epoch, members, claimants, owners);
    }

    public Ring withEpoch(Epoch newEpoch) {
        return epoch.equals(newEpoch) ? this : new Ring(newEpoch, this);
    }

    public boolean hasSamePreferenceLists(Ring other) {
        return partitioner.equals(other.partitioner)
                && partitioner.all().stream()
                        .allMatch(partition ->
                                preferenceList(partition, 1)
                                        .equals(other.preferenceList(partition, 1)));
    }

    /** The owner of each partition. */
    public List<NodeId> owners() {
        return owners;
    }

    /** Returns the number of members that can own partitions. */
    public int nonStandbyCount() {
        return nonStandbyCount;
    }

    public Epoch epoch() {
        return epoch;
    }

    public Partitioner partitioner() {
        return partitioner;
    }

    /** Returns all members, including standbys, sorted by id. */
    public List<Member> members() {
        return members;
    }

    public Optional<Member> member(NodeId id) {
        for (Member member : members) {
            if (member.id().equals(id)) {
                return Optional.of(member);
            }
        }
        return Optional.empty();
    }

    /**
     * Returns the member that owns the partition.
     *
     * @throws IndexOutOfBoundsException if this ring has no such partition
     */
    public NodeId owner(PartitionId partition) {
        return owners.get(partition.value());
    }

    /**
     * Returns the node's partitions in ascending order. The list is empty for a standby or a
     * non-member.
     */
    public List<PartitionId> partitionsOwnedBy(NodeId node) {
        return partitioner.all().stream()
                .filter(partition -> owner(partition).equals(node))
                .toList();
    }

    /**
     * Returns the partition's preference list with {@code n} primaries, or fewer if there are not
     * enough nodes. The order of the nodes does not depend on {@code n}. Lists are cached, so this
     * can be called for every request.
     *
     * @throws IllegalArgumentException if {@code n} is below 1
     * @throws IndexOutOfBoundsException if this ring has no such partition
     */
    public PreferenceList preferenceList(PartitionId partition, int n) {
        if (n < 1) {
            throw new IllegalArgumentException("n " + n + " is below 1");
        }
        return preferenceLists.list(partition, n);
    }

    /** Returns the nodes that store the partition's records. The result is cached. */
    public Replicas replicas(PartitionId partition) {
        Replicas cached = replicas[partition.value()];
        if (cached == null) {
            cached = Replicas.of(preferenceList(partition, 1).all());
            replicas[partition.value()] = cached;
        }
        return cached;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Ring that
                && epoch.equals(that.epoch)
                && members.equals(that.members)
                && owners.equals(that.owners);
    }

    @Override
    public int hashCode() {
        return 31 * epoch.hashCode() + owners.hashCode();
    }

    @Override
    public String toString() {
        return "ring "
                + epoch
                + " of "
                + members.size()
                + " members, "
                + owners.size()
                + " partitions";
    }
}
