package coterie.simulator.cluster;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.replication.membership.metadata.Command;
import coterie.ring.Key;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.simulator.cluster.SimulatedOperator.PlannedChange;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Generates the random changes that the {@link SimulatedOperator} requests. A machine is abandoned
 * only if the guarantees tolerate it: whatever was acknowledged or read is on another replica's
 * disk, and a majority of the voters remains.
 */
final class RingChangeGenerator {

    private static final int ZONES = 3;
    private static final int HEAVIEST = 3;
    private static final long LONGEST_ABSENCE_NANOS = 5_000 * Scenario.MILLIS;

    private final SimulatedCluster cluster;
    private final SplittableRandom random;
    private final DiskWipes wipes;
    private int newcomers;

    RingChangeGenerator(SimulatedCluster cluster, SplittableRandom random) {
        this.cluster = cluster;
        this.random = random;
        this.wipes = new DiskWipes(cluster, random.split());
    }

    /** The next wish, or null where chance came up with one that cannot be. */
    @Nullable PlannedChange draw(Membership now) {
        List<Member> members = List.copyOf(now.ring().members());
        Member any = members.get(random.nextInt(members.size()));
        boolean isFull = members.size() >= cluster.scenario().turnover().maxMembers();
        return switch (random.nextInt(13)) {
            case 10, 11, 12 ->
                    several(now, any.id(), members.get(random.nextInt(members.size())).id());
            case 0, 1, 2 -> isFull ? leave(now, any) : join();
            case 3, 4 -> leave(now, any);
            case 5 -> dead(now, new RingChange.Remove(any.id(), false));
            case 6, 7 -> replace(now, any, false);
            case 8 -> replace(now, any, true);
            default -> alive(now, new RingChange.Reshape(shaped(any.id())), null);
        };
    }

    /** Whether it names a newcomer who was let in, and is gone since the change was undone. */
    boolean isVain(PlannedChange wanted, Membership now) {
        return now.former().contains(wanted.change().subject()) && wanted.newcomer() != null;
    }

    /** The same, with another newcomer. */
    PlannedChange again(PlannedChange wanted) {
        if (wanted.change().departing().isEmpty()) {
            return wanted;
        }
        NodeId departing = wanted.change().departing().getFirst();
        Machine newcomer = newcomer();
        return new PlannedChange(
                new RingChange.Replace(departing, shaped(newcomer.id()), wanted.isDead()),
                newcomer,
                wanted.isDead());
    }

    /** A wish beside the one in progress, which cannot be granted. */
    @Nullable RingChange another(Membership now) {
        List<Member> members = List.copyOf(now.ring().members());
        return members.isEmpty()
                ? null
                : new RingChange.Leave(members.get(random.nextInt(members.size())).id(), false);
    }

    /** Other properties of some bucket, of no more replicas than members must stay. */
    Command settings() {
        List<Key> keys = cluster.scenario().keys();
        List<ReplicaCount> counts = List.of(ReplicaCount.Word.values());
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

    private Member shaped(NodeId id) {
        return new Member(id, "zone-" + random.nextInt(ZONES), random.nextInt(1, HEAVIEST + 1));
    }

    private PlannedChange join() {
        Machine newcomer = newcomer();
        Member member = shaped(newcomer.id());
        boolean asStandby = random.nextInt(4) == 0;
        return new PlannedChange(
                new RingChange.Join(asStandby ? new Member(member.id(), member.zone(), 0) : member),
                newcomer,
                false);
    }

    private @Nullable PlannedChange leave(Membership now, Member member) {
        return alive(now, new RingChange.Leave(member.id(), false), null);
    }

    /** By a standby, where there is one, or by one that joins for it. */
    private @Nullable PlannedChange replace(Membership now, Member member, boolean isDead) {
        List<Member> standbys =
                now.ring().members().stream()
                        .filter(other -> !other.claims() && !other.equals(member))
                        .toList();
        Machine newcomer = standbys.isEmpty() ? newcomer() : null;
        Member by = newcomer == null ? standbys.getFirst() : shaped(newcomer.id());
        RingChange change = new RingChange.Replace(member.id(), by, isDead);
        PlannedChange wanted = isDead ? dead(now, change) : alive(now, change, newcomer);
        return wanted == null ? null : new PlannedChange(change, newcomer, isDead);
    }

    private @Nullable PlannedChange alive(
            Membership now, RingChange change, @Nullable Machine newcomer) {
        return isGranted(now, change) ? new PlannedChange(change, newcomer, false) : null;
    }

    /** Kills whom it removes, permanently. */
    private @Nullable PlannedChange dead(Membership now, RingChange change) {
        List<Machine> victims = change.departing().stream().map(cluster::machine).toList();
        if (!cluster.chronicle().isFounded()
                || !isGranted(now, change)
                || !cluster.hasMajorityBut(victims)
                || !victims.stream()
                        .allMatch(victim -> wipes.isCovered(victim, allDisks(victim), victims))) {
            return null;
        }
        victims.forEach(Machine::giveUp);
        return new PlannedChange(change, null, true);
    }

    /** Two members leave, are removed or are reshaped together. */
    private @Nullable PlannedChange several(Membership now, NodeId one, NodeId other) {
        if (one.equals(other)) {
            return null;
        }
        Function<Function<NodeId, RingChange>, RingChange> both =
                part -> RingChange.of(List.of(part.apply(one), part.apply(other)));
        // Two dead replicas of a strong key need an operator who accepts the loss.
        return switch (random.nextInt(cluster.hasStrongKeys() ? 2 : 4)) {
            case 0 -> alive(now, both.apply(id -> new RingChange.Leave(id, false)), null);
            case 1 -> alive(now, both.apply(id -> new RingChange.Reshape(shaped(id))), null);
            default -> dead(now, both.apply(id -> new RingChange.Remove(id, false)));
        };
    }

    private static List<Integer> allDisks(Machine machine) {
        return IntStream.range(0, machine.shards()).boxed().toList();
    }

    private static boolean isGranted(Membership now, RingChange change) {
        return now.propose(change, BucketProperties.DEFAULT.n())
                instanceof RingChangeResult.Accepted;
    }

    /** Another machine, which waits to be let in. */
    private Machine newcomer() {
        NodeId id = new NodeId("m" + ++newcomers);
        List<Integer> choices = new ArrayList<>(List.of(1, 2, 4));
        int shards = choices.get(random.nextInt(choices.size()));
        Machine machine = cluster.addMachine(id, shards, random.split());
        machine.retire();
        return machine;
    }

    /** A change has ended; whom it gave up may come back one day, and find that it is nobody. */
    void over(PlannedChange wanted) {
        for (NodeId departing : wanted.change().departing()) {
            if (wanted.isDead() && random.nextInt(3) == 0) {
                cluster.schedule()
                        .after(
                                random.nextLong(LONGEST_ABSENCE_NANOS),
                                departing + " comes back",
                                () -> cluster.machine(departing).comeBack());
            }
        }
    }
}
