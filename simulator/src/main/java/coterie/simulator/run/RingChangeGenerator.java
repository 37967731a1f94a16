package coterie.simulator.run;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.VoterSelector;
import coterie.cluster.metadata.Command;
import coterie.consensus.Voters;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.simulator.cluster.Machine;
import coterie.simulator.cluster.Scenario;
import coterie.simulator.cluster.SimulatedCluster;
import coterie.simulator.run.SimulatedOperator.PlannedChange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the random changes that the {@link SimulatedOperator} requests. A machine is declared
 * dead only if the guarantees tolerate it: whatever was acknowledged or read is on another
 * replica's disk, and a majority of the voters remains.
 */
final class RingChangeGenerator {

    private static final int ZONES = 3;
    private static final int MAX_WEIGHT = 3;
    private static final long LONGEST_ABSENCE_NANOS = 5_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final DiskWipes wipes;
    private int newMachineCount;

    RingChangeGenerator(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.wipes = new DiskWipes(cluster, random.split());
    }

    /** Draws the next change, or returns null if the drawn change is not possible. */
    @Nullable PlannedChange draw(Membership membership) {
        List<Member> members = List.copyOf(membership.ring().members());
        Member member = members.get(random.nextInt(members.size()));
        List<Member> region =
                members.stream().filter(other -> other.region().equals(member.region())).toList();
        if (cluster.scenario().hasRegions() && random.nextInt(3) == 0) {
            return planRegionChange(membership, region);
        }
        boolean hasMaxMembers = region.size() >= cluster.scenario().churn().maxMembers();
        return switch (random.nextInt(13)) {
            case 10, 11, 12 ->
                    planTwoMemberChange(
                            membership,
                            member.id(),
                            members.get(random.nextInt(members.size())).id());
            case 0, 1, 2 ->
                    hasMaxMembers
                            ? planLeave(membership, member)
                            : planJoin(membership, member.region());
            case 3, 4 -> planLeave(membership, member);
            case 5 -> planDeadRemoval(membership, new RingChange.Remove(member.id(), false));
            case 6, 7 -> planReplacement(membership, member, false);
            case 8 -> planReplacement(membership, member, true);
            default ->
                    planIfAccepted(
                            membership,
                            new RingChange.Reshape(randomMember(member.id(), member.region())),
                            null);
        };
    }

    /**
     * Whether the change adds a machine that is already a former member, because an earlier attempt
     * was cancelled.
     */
    boolean addsFormerMember(PlannedChange planned, Membership membership) {
        return membership.formerMembers().contains(planned.change().subject())
                && planned.newMachine() != null;
    }

    /**
     * Plans a replacement again with a different new machine. Other changes are returned unchanged.
     */
    PlannedChange withFreshMachine(PlannedChange planned) {
        if (planned.change().departingMembers().isEmpty()) {
            return planned;
        }
        NodeId departing = planned.change().departingMembers().getFirst();
        Machine newMachine = addMachine();
        return new PlannedChange(
                new RingChange.Replace(
                        departing,
                        randomMember(newMachine.id(), cluster.regionOf(departing)),
                        planned.removesDeadMachine()),
                newMachine,
                planned.removesDeadMachine());
    }

    /** Draws a change to request while another is in progress, which the cluster must reject. */
    @Nullable RingChange drawConcurrentChange(Membership membership) {
        List<Member> members = List.copyOf(membership.ring().members());
        return members.isEmpty()
                ? null
                : new RingChange.Leave(members.get(random.nextInt(members.size())).id(), false);
    }

    /** Draws new properties for a bucket. N never exceeds the minimum number of members. */
    Command drawBucketChange() {
        List<Key> keys = cluster.scenario().keys();
        List<ReplicaCount> counts = List.of(ReplicaCount.Symbolic.values());
        List<Quorum.Kind> kinds = List.of(Quorum.Kind.STRICT, Quorum.Kind.SLOPPY);
        return new Command.SetBucket(
                keys.get(random.nextInt(keys.size())).bucket(),
                new BucketProperties(
                        random.nextInt(1, BucketProperties.DEFAULT.n() + 1),
                        counts.get(random.nextInt(counts.size())),
                        counts.get(random.nextInt(counts.size())),
                        kinds.get(random.nextInt(kinds.size())),
                        BucketProperties.Conflict.SIBLINGS));
    }

    private Member randomMember(NodeId id, String region) {
        return new Member(
                id, "zone-" + random.nextInt(ZONES), random.nextInt(1, MAX_WEIGHT + 1), region);
    }

    /** A region of standbys gets replicas. Any other loses them, leaves, or is destroyed. */
    private @Nullable PlannedChange planRegionChange(Membership membership, List<Member> region) {
        Function<Function<Member, RingChange>, RingChange> forAll =
                changeFor -> RingChange.of(region.stream().map(changeFor).toList());
        boolean hasReplicas = region.stream().anyMatch(Member::canOwnPartitions);
        // With strong keys, an operator might have to accept a loss after a removal.
        return switch (hasReplicas ? random.nextInt(cluster.hasStrongKeys() ? 2 : 4) : 0) {
            case 0 ->
                    planIfAccepted(
                            membership,
                            forAll.apply(member ->
                                    new RingChange.Reshape(member.withWeight(hasReplicas ? 0 : 1))),
                            null);
            case 1 ->
                    planIfAccepted(
                            membership,
                            forAll.apply(member -> new RingChange.Leave(member.id(), false)),
                            null);
            default ->
                    planDeadRemoval(
                            membership,
                            forAll.apply(member -> new RingChange.Remove(member.id(), false)));
        };
    }

    private PlannedChange planJoin(Membership membership, String region) {
        Machine newMachine = addMachine();
        Member member = randomMember(newMachine.id(), region);
        boolean asStandby = random.nextInt(4) == 0 || !membership.ring().regions().contains(region);
        return new PlannedChange(
                new RingChange.Join(asStandby ? member.withWeight(0) : member), newMachine, false);
    }

    private @Nullable PlannedChange planLeave(Membership membership, Member member) {
        return planIfAccepted(membership, new RingChange.Leave(member.id(), false), null);
    }

    /** Replaces the member with a standby if there is one, and otherwise with a new machine. */
    private @Nullable PlannedChange planReplacement(
            Membership membership, Member member, boolean isDead) {
        List<Member> standbys =
                membership.ring().members().stream()
                        .filter(other -> !other.canOwnPartitions() && !other.equals(member))
                        .filter(other -> other.region().equals(member.region()))
                        .toList();
        Machine newMachine = standbys.isEmpty() ? addMachine() : null;
        Member replacement =
                newMachine == null
                        ? standbys.getFirst()
                        : randomMember(newMachine.id(), member.region());
        RingChange change = new RingChange.Replace(member.id(), replacement, isDead);
        PlannedChange planned =
                isDead
                        ? planDeadRemoval(membership, change)
                        : planIfAccepted(membership, change, newMachine);
        return planned == null ? null : new PlannedChange(change, newMachine, isDead);
    }

    private @Nullable PlannedChange planIfAccepted(
            Membership membership, RingChange change, @Nullable Machine newMachine) {
        return wouldBeAccepted(membership, change)
                ? new PlannedChange(change, newMachine, false)
                : null;
    }

    /**
     * Declares the departing machines dead and plans their removal. Returns null if their loss
     * would not be tolerable.
     */
    private @Nullable PlannedChange planDeadRemoval(Membership membership, RingChange change) {
        List<Machine> victims = change.departingMembers().stream().map(cluster::machine).toList();
        // A machine that was rolled back gives up its votes once it finds out.
        List<Machine> withoutVotes =
                cluster.machines().stream()
                        .filter(machine ->
                                victims.contains(machine) || machine.awaitsRollbackCheck())
                        .toList();
        if (!cluster.metadataChecker().isBootstrapped()
                || !wouldBeAccepted(membership, change)
                || !cluster.hasMajorityWithout(withoutVotes)
                || (withoutVotes.size() > 1 && isVoterAboutToMove(membership))
                || !victims.stream()
                        .allMatch(victim ->
                                wipes.isLossTolerable(victim, allDisks(victim), victims))) {
            return null;
        }
        victims.forEach(Machine::declareDead);
        return new PlannedChange(change, null, true);
    }

    /**
     * The leader notices a death only later, and may give the victim a seat until then. Two deaths
     * could then end the majority, which the guarantees do not cover.
     */
    private boolean isVoterAboutToMove(Membership membership) {
        Voters voters = cluster.metadataChecker().voters();
        VoterSelector.MemberHealth allWork =
                new VoterSelector.MemberHealth() {
                    @Override
                    public boolean isLongUnreachable(NodeId member) {
                        return false;
                    }

                    @Override
                    public boolean isReachable(NodeId member) {
                        return true;
                    }

                    @Override
                    public long incarnationOf(NodeId member) {
                        return voters.incarnations().getOrDefault(member, 1L);
                    }
                };
        int maxVoters = Math.max(3, cluster.scenario().churn().maxVoters());
        return VoterSelector.selectIfChanged(membership, voters, maxVoters, allWork, true) != null;
    }

    /** Two members leave, are removed or are reshaped together. */
    private @Nullable PlannedChange planTwoMemberChange(
            Membership membership, NodeId first, NodeId second) {
        if (first.equals(second)) {
            return null;
        }
        Function<Function<NodeId, RingChange>, RingChange> forBoth =
                changeFor ->
                        RingChange.of(List.of(changeFor.apply(first), changeFor.apply(second)));
        // With strong keys, two members are never removed as dead together, because an operator
        // would then have to accept a loss of data.
        return switch (random.nextInt(cluster.hasStrongKeys() ? 2 : 4)) {
            case 0 ->
                    planIfAccepted(
                            membership, forBoth.apply(id -> new RingChange.Leave(id, false)), null);
            case 1 ->
                    planIfAccepted(
                            membership,
                            forBoth.apply(id ->
                                    new RingChange.Reshape(randomMember(id, cluster.regionOf(id)))),
                            null);
            default ->
                    planDeadRemoval(
                            membership, forBoth.apply(id -> new RingChange.Remove(id, false)));
        };
    }

    private static List<Integer> allDisks(Machine machine) {
        return IntStream.range(0, machine.shardCount()).boxed().toList();
    }

    private static boolean wouldBeAccepted(Membership membership, RingChange change) {
        return membership.propose(change, BucketProperties.DEFAULT.n())
                instanceof RingChangeResult.Accepted;
    }

    /** Adds a machine that stays out of use until it joins. */
    private Machine addMachine() {
        NodeId id = new NodeId("m" + ++newMachineCount);
        List<Integer> choices = new ArrayList<>(List.of(1, 2, 4));
        int shards = choices.get(random.nextInt(choices.size()));
        Machine machine = cluster.addMachine(id, shards, random.split());
        machine.retire();
        return machine;
    }

    /**
     * Sometimes restarts a machine that was declared dead, which must then discover that it is no
     * longer a member.
     */
    void onChangeFinished(PlannedChange planned) {
        for (NodeId departing : planned.change().departingMembers()) {
            if (planned.removesDeadMachine() && random.nextInt(3) == 0) {
                cluster.scheduler()
                        .after(
                                random.nextLong(LONGEST_ABSENCE_NANOS),
                                departing + " comes back",
                                () -> cluster.machine(departing).reactivate());
            }
        }
    }
}
