package coterie.cluster.metadata;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.property.Gen;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;

/** Cluster metadata and commands for tests. */
public final class MetadataExamples {
    public static final BucketProperties LAST_WRITE_WINS =
            new BucketProperties(
                    5,
                    new ReplicaCount.Exactly(1),
                    ReplicaCount.Symbolic.ALL,
                    Quorum.Kind.STRICT,
                    BucketProperties.Conflict.LAST_WRITE_WINS);

    private MetadataExamples() {}

    public static NodeId id(int number) {
        return new NodeId("n" + number);
    }

    public static MemberAddress address(int number) {
        return new MemberAddress(
                new HostPort("127.0.0.1", 7_100 + number), new HostPort("::1", 8_100 + number));
    }

    public static ClusterMetadata initialMetadata(int members, int partitions) {
        TreeMap<NodeId, MemberAddress> addresses = new TreeMap<>();
        for (int i = 1; i <= members; i++) {
            addresses.put(id(i), address(i));
        }
        List<Member> initialMembers = addresses.keySet().stream().map(Member::of).toList();
        return ClusterMetadata.initial(Ring.initial(initialMembers, partitions), addresses);
    }

    public static final Gen<Command> COMMANDS =
            random -> {
                int nodeNumber = 1 + random.nextInt(8);
                Member member =
                        new Member(id(nodeNumber), "zone " + nodeNumber % 3, random.nextInt(3));
                Set<PartitionId> partitions =
                        Set.of(PartitionId.of(0), PartitionId.of(1 + random.nextInt(8)));
                return switch (random.nextInt(25)) {
                    case 19 ->
                            new Command.Upgrade(
                                    ClusterVersion.LATEST, new Epoch(1 + random.nextInt(2)));
                    case 20, 21 ->
                            new Command.Damaged(
                                    id(1 + nodeNumber % 4),
                                    partitions,
                                    List.of(Command.Damaged.SingleCopies.values())
                                            .get(random.nextInt(3)));
                    case 22 ->
                            new Command.Compared(
                                    id(nodeNumber), partitions, new Epoch(1 + random.nextInt(9)));
                    case 23 ->
                            new Command.Lost(
                                    partitions, nodeNumber % 3 + 1, Set.of(random.nextLong()));
                    case 24 ->
                            new Command.AcceptLostRanges(
                                    new Epoch(1 + random.nextInt(9)),
                                    random.nextBoolean() ? null : "b" + nodeNumber);
                    case 18 -> new Command.BeginEpoch();
                    case 17 -> new Command.RaiseFencingFloor(random.nextLong(1L << 53));
                    case 14 -> new Command.Identify(new ClusterId("00000000000000a" + nodeNumber));
                    case 15, 16 -> new Command.SetDisk(id(nodeNumber), random.nextInt(2));
                    case 0, 1 ->
                            new Command.Begin(new RingChange.Join(member), address(nodeNumber));
                    case 2 -> new Command.Begin(new RingChange.Leave(id(nodeNumber), true), null);
                    case 3 -> new Command.Begin(new RingChange.Remove(id(nodeNumber), false), null);
                    case 4 ->
                            new Command.Begin(
                                    new RingChange.Replace(
                                            id(1 + random.nextInt(8)),
                                            member,
                                            random.nextBoolean()),
                                    address(nodeNumber));
                    case 5 -> new Command.Begin(new RingChange.Reshape(member), null);
                    case 6 -> new Command.Cancel();
                    case 11 ->
                            new Command.SetMember(
                                    id(nodeNumber),
                                    random.nextBoolean() ? null : random.nextInt(3),
                                    random.nextBoolean() ? null : "zone " + nodeNumber % 3);
                    case 7 -> new Command.SetBucket("b" + nodeNumber, LAST_WRITE_WINS);
                    case 8 -> new Command.Dropped(id(nodeNumber), new Epoch(1 + random.nextInt(9)));
                    case 9 -> new Command.Relocate(id(nodeNumber), address(nodeNumber + 10));
                    case 10 -> new Command.NewGeneration(new Epoch(1 + random.nextInt(9)));
                    default -> new Command.Advance(new Epoch(1 + random.nextInt(9)));
                };
            };
}
