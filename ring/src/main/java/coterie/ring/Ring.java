package coterie.ring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The consistent-hashing ring: an immutable assignment of partitions to members, shared by every
 * node of the cluster.
 *
 * <p>A key's hash selects one of the equal partitions ({@link #partitioner}). Each partition has
 * one owner, chosen by {@link PartitionAssigner}. A key is stored on the first N nodes of its
 * partition's {@link #preferenceList}. Each membership change creates a new ring with the next
 * {@link #epoch}.
 *
 * <p>Each region assigns the partitions to its own members, and so has a <em>local</em> preference
 * list for each. The <em>global</em> list interleaves them, oldest region first. With one region
 * the two are the same.
 */
public final class Ring {

    public static final int MAX_REGIONS = 4;

    private final Epoch epoch;
    private final Partitioner partitioner;
    private final List<Member> members;

    /** The regions that have a member with a weight above 0, oldest first. */
    private final List<RegionRing> regions;

    private final int nonStandbyCount;
    private final PreferenceLists globalLists;

    /** Filled on demand. Threads may race to store equal immutable values. */
    private final @Nullable Replicas[] replicas;

    private Ring(Epoch epoch, Collection<Member> members, List<RegionRing> regions) {
        int partitions = regions.getFirst().owners().size();
        this.epoch = epoch;
        this.partitioner = new Partitioner(partitions);
        this.members = members.stream().sorted().toList();
        this.regions = List.copyOf(regions);
        this.nonStandbyCount = regions.stream().mapToInt(RegionRing::nonStandbyCount).sum();
        this.globalLists =
                regions.size() == 1
                        ? regions.getFirst().lists()
                        : new PreferenceLists(
                                partitions,
                                partition ->
                                        Replicas.interleave(
                                                localOrders(regions, new PartitionId(partition))));
        this.replicas = new Replicas[partitions];
    }

    private Ring(Epoch epoch, Ring source) {
        this.epoch = epoch;
        this.partitioner = source.partitioner;
        this.members = source.members;
        this.regions = source.regions;
        this.nonStandbyCount = source.nonStandbyCount;
        this.globalLists = source.globalLists;
        this.replicas = source.replicas;
    }

    private static List<List<NodeId>> localOrders(List<RegionRing> regions, PartitionId partition) {
        return regions.stream().map(region -> region.lists().list(partition, 1).all()).toList();
    }

    /**
     * Creates the first ring of a cluster. The order of the members does not affect the result.
     *
     * @param members members with distinct ids, at least one of which has a weight above 0
     * @param partitions a power of two from 1 to {@value Partitioner#MAX_PARTITIONS}
     * @throws IllegalArgumentException if an argument violates these rules
     */
    public static Ring initial(Collection<Member> members, int partitions) {
        return assign(Epoch.FIRST, members, List.of(), new Partitioner(partitions));
    }

    /**
     * Returns the next epoch's ring for a new set of members, moving as few partitions as possible.
     *
     * @param members all members after the change; their ids must be distinct, and at least one
     *     must have a weight above 0
     * @throws IllegalArgumentException if the members violate these rules
     */
    public Ring next(Collection<Member> members) {
        return assign(epoch.next(), members, regions, partitioner);
    }

    /** Earlier regions keep their order, and new ones follow. */
    private static Ring assign(
            Epoch epoch,
            Collection<Member> members,
            List<RegionRing> earlierRegions,
            Partitioner partitioner) {
        List<String> unassigned = activeRegions(members);
        List<RegionRing> assigned = new ArrayList<>();
        for (RegionRing region : earlierRegions) {
            if (unassigned.remove(region.name())) {
                assigned.add(region.rebalanced(members));
            }
        }
        unassigned.forEach(name -> assigned.add(RegionRing.initial(name, members, partitioner)));
        return new Ring(epoch, members, assigned);
    }

    /**
     * Returns the regions of the members with a weight above 0: the home region, and then the
     * others by name.
     *
     * @throws IllegalArgumentException if there is none, or two members have the same id
     */
    private static List<String> activeRegions(Collection<Member> members) {
        var _ = Claimants.from(members);
        return members.stream()
                .filter(Member::canOwnPartitions)
                .sorted(
                        Comparator.comparing((Member member) -> !member.isInHomeRegion())
                                .thenComparing(Member::region))
                .map(Member::region)
                .distinct()
                .collect(Collectors.toCollection(ArrayList::new));
    }

    /**
     * Returns the next epoch's ring, in which a node takes over a member's partitions and weight
     * but keeps its own zone.
     *
     * @param replaced the member that leaves
     * @param replacement a standby or a new node of the same region; its weight is ignored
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
        newMembers.add(replacement.withWeight(replacedMember.weight()));
        UnaryOperator<NodeId> newOwner = owner -> owner.equals(replaced) ? replacement.id() : owner;
        return ofRegions(
                epoch.next(),
                newMembers,
                ownersByRegion().stream()
                        .map(owners -> owners.stream().map(newOwner).toList())
                        .toList());
    }

    /**
     * Reconstructs a ring from its {@link #ownersByRegion}.
     *
     * @throws IllegalArgumentException if the members or owners are invalid
     */
    public static Ring ofRegions(
            Epoch epoch, Collection<Member> members, List<List<NodeId>> ownersByRegion) {
        List<String> expected = activeRegions(members);
        List<RegionRing> regions =
                ownersByRegion.stream().map(owners -> RegionRing.stored(members, owners)).toList();
        if (regions.size() != expected.size()
                || !regions.stream().map(RegionRing::name).toList().containsAll(expected)
                || ownersByRegion.stream().map(List::size).distinct().count() > 1) {
            throw new IllegalArgumentException(
                    "each of the regions " + expected + " must have one owner for every partition");
        }
        return new Ring(epoch, members, regions);
    }

    /** Adds the node with weight 0. Unlike {@link #next}, this never moves a partition. */
    Ring withStandby(Member member) {
        List<Member> all = new ArrayList<>(members());
        all.add(member.withWeight(0));
        return ofRegions(epoch, all, ownersByRegion());
    }

    Ring withoutStandby(NodeId id) {
        List<Member> rest = members().stream().filter(member -> !member.id().equals(id)).toList();
        return ofRegions(epoch, rest, ownersByRegion());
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

    /** The regions that store replicas, oldest first. A region of standbys is not among them. */
    public List<String> regions() {
        return regions.stream().map(RegionRing::name).toList();
    }

    public boolean hasSeveralRegions() {
        return regions.size() > 1;
    }

    /** The owner of each partition in the oldest region. */
    public List<NodeId> owners() {
        return regions.getFirst().owners();
    }

    /** The owner of each partition in a region, or in the oldest if it has no replicas. */
    public List<NodeId> owners(String region) {
        return servingRegion(region).owners();
    }

    /** The owner of each partition, for each of the {@link #regions}. */
    public List<List<NodeId>> ownersByRegion() {
        return regions.stream().map(RegionRing::owners).toList();
    }

    /** Returns the number of members that can own partitions, in all regions. */
    public int nonStandbyCount() {
        return nonStandbyCount;
    }

    /** Returns the length of a region's {@linkplain #localPreferenceList local lists}. */
    public int localListSize(String region) {
        return servingRegion(region).nonStandbyCount();
    }

    private RegionRing servingRegion(String name) {
        for (int i = 1; i < regions.size(); i++) {
            if (regions.get(i).name().equals(name)) {
                return regions.get(i);
            }
        }
        return regions.getFirst();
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

    /** Returns a region's members, including standbys, sorted by id. */
    public List<Member> members(String region) {
        return members.stream().filter(member -> member.region().equals(region)).toList();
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
     * Returns the partition's global preference list with {@code n} primaries, or fewer if there
     * are not enough nodes. The order of the nodes does not depend on {@code n}. Lists are cached,
     * so this can be called for every request.
     *
     * @throws IllegalArgumentException if {@code n} is below 1
     * @throws IndexOutOfBoundsException if this ring has no such partition
     */
    public PreferenceList preferenceList(PartitionId partition, int n) {
        return globalLists.list(partition, n);
    }

    /**
     * Like {@link #preferenceList}, with the nodes of one region. A region without replicas in this
     * ring gets the oldest region's list, so it reads nothing from its own nodes before they are
     * filled.
     */
    public PreferenceList localPreferenceList(PartitionId partition, int n, String region) {
        return servingRegion(region).lists().list(partition, n);
    }

    /** Returns the nodes that store the partition's records. The result is cached. */
    public Replicas replicas(PartitionId partition) {
        Replicas cached = replicas[partition.value()];
        if (cached == null) {
            cached = new Replicas(localOrders(regions, partition));
            replicas[partition.value()] = cached;
        }
        return cached;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Ring that
                && epoch.equals(that.epoch)
                && members.equals(that.members)
                && ownersByRegion().equals(that.ownersByRegion());
    }

    @Override
    public int hashCode() {
        return 31 * epoch.hashCode() + owners().hashCode();
    }

    @Override
    public String toString() {
        return "ring "
                + epoch
                + " of "
                + members.size()
                + " members, "
                + partitioner.partitions()
                + " partitions";
    }
}
