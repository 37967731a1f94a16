package coterie.replication.membership.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReplicaCount;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClusterMetadataTest {

    private static final BucketProperties LAST_WRITE_WINS =
            new BucketProperties(
                    5,
                    new ReplicaCount.Exactly(1),
                    ReplicaCount.Symbolic.ALL,
                    Quorum.Kind.STRICT,
                    BucketProperties.Conflict.LAST_WRITE_WINS);

    private static NodeId id(int number) {
        return new NodeId("n" + number);
    }

    private static MemberAddress address(int number) {
        return new MemberAddress(
                new HostPort("127.0.0.1", 7_100 + number), new HostPort("::1", 8_100 + number));
    }

    private static ClusterMetadata initialMetadata(int members, int partitions) {
        TreeMap<NodeId, MemberAddress> addresses = new TreeMap<>();
        for (int i = 1; i <= members; i++) {
            addresses.put(id(i), address(i));
        }
        List<Member> initialMembers = addresses.keySet().stream().map(Member::of).toList();
        return ClusterMetadata.initial(Ring.initial(initialMembers, partitions), addresses);
    }

    private static final Gen<Command> commands =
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

    @Test
    void statesAndCommandsRoundTripThroughTheCodec() {
        Property.forAll(
                200,
                Gen.lists(commands, 0, 30),
                example -> {
                    ClusterMetadata state = initialMetadata(3, 8);
                    for (Command command : example) {
                        Command decoded =
                                MetadataCodec.decodeCommand(MetadataCodec.encode(command));
                        assertThat(decoded).isEqualTo(command);
                        state = state.apply(decoded).state();
                        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(state)))
                                .isEqualTo(state);
                        assertThat(state.addresses().keySet())
                                .isEqualTo(state.membership().states().keySet());
                        assertThat(state.addresses().keySet())
                                .containsAll(state.strong().disks().keySet());
                    }
                });
    }

    @Test
    void corruptStateEitherDecodesOrThrowsMalformedException() {
        ClusterMetadata state = initialMetadata(3, 8).apply(new Command.SetDisk(id(3), 5)).state();
        byte[] valid = MetadataCodec.encode(state);
        Property.forAll(
                2_000,
                Gen.ints(0, valid.length * 256 - 1),
                example -> {
                    byte[] bytes = valid.clone();
                    bytes[example / 256] = example.byteValue();
                    try {
                        MetadataCodec.decodeState(bytes);
                    } catch (MalformedException expected) {
                        assertThat(expected).hasMessageMatching("(?s).+");
                    }
                });
        for (int length = 0; length < valid.length; length++) {
            byte[] truncated = Arrays.copyOf(valid, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> MetadataCodec.decodeState(truncated));
        }
    }

    @Test
    void stateAndCommandEncodingsAreStable() {
        ClusterMetadata state =
                initialMetadata(1, 2).apply(new Command.SetBucket("b", LAST_WRITE_WINS)).state();
        String member = "02" + "6e31" + "07" + "64656661756c74" + "01";
        String ring = "01" + "01" + member + "02" + "00" + "00";
        String peer = "0e" + "3132372e302e302e313a37313031";
        String http = "0a" + "5b3a3a315d3a38313031";
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(state)))
                .isEqualTo(
                        "01" + "01" + ring + "00" + "00" + "00" + "01" + "026e31" + peer + http
                                + "01" + "0162" + "05" + "01" + "82" + "00" + "01");
        assertThat(
                        HexFormat.of()
                                .formatHex(MetadataCodec.encode(new Command.Advance(new Epoch(7)))))
                .isEqualTo("01" + "02" + "07");
        Command zone = new Command.SetMember(id(1), null, "b");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(zone)))
                .isEqualTo("01" + "08" + "026e31" + "00" + "01" + "0162");
    }

    /** Releases without cluster ids can read the metadata until an id is set. */
    @Test
    void clusterIdIsSetOnceAndRaisesTheFormat() {
        ClusterMetadata initialState = initialMetadata(1, 2);
        Command first = new Command.Identify(new ClusterId("00000000deadbeef"));
        ClusterMetadata withId = initialState.apply(first).state();

        assertThat(withId.id()).isEqualTo(new ClusterId("00000000deadbeef"));
        assertThat(withId.apply(new Command.Identify(new ClusterId("00000000000000aa"))).state())
                .isEqualTo(withId);
        String hex = HexFormat.of().formatHex(MetadataCodec.encode(initialState));
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(withId)))
                .isEqualTo("02" + hex.substring(2) + "10" + "30303030303030306465616462656566");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(first)))
                .isEqualTo("01" + "09" + "10" + "30303030303030306465616462656566");
    }

    /** Releases without disk registration can read the metadata until a disk is registered. */
    @Test
    void registeringADiskRaisesTheFormat() {
        ClusterMetadata initialState = initialMetadata(1, 2);
        Command first = new Command.SetDisk(id(1), 0xdead);
        ClusterMetadata withDisk = initialState.apply(first).state();
        ClusterMetadata replaced = withDisk.apply(new Command.SetDisk(id(1), -1)).state();

        String hex = HexFormat.of().formatHex(MetadataCodec.encode(initialState)).substring(2);
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(withDisk)))
                .isEqualTo("03" + hex + "00" + "030001" + "026e31" + "000000000000dead" + "0000");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(replaced)))
                .isEqualTo(
                        "0302"
                                + hex.substring(2)
                                + "00"
                                + "030001"
                                + "026e31"
                                + "f".repeat(16)
                                + "0200");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(first)))
                .isEqualTo("01" + "0a" + "026e31" + "000000000000dead");
        Command identify = new Command.Identify(new ClusterId("00000000deadbeef"));
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(withDisk.apply(identify).state())))
                .isEqualTo(
                        "03"
                                + hex
                                + "10"
                                + "30303030303030306465616462656566"
                                + "030001"
                                + "026e31"
                                + "000000000000dead"
                                + "0000");
    }

    @Test
    void replacingADiskStartsAnEpochButRegisteringTheFirstDoesNot() {
        ClusterMetadata withoutDisks = initialMetadata(3, 8);
        ClusterMetadata first = withoutDisks.apply(new Command.SetDisk(id(2), 5)).state();
        assertThat(first.strong().disks())
                .containsExactly(Map.entry(id(2), new RegisteredDisk(5, null)));
        assertThat(first.membership()).isEqualTo(withoutDisks.membership());
        assertThat(first.apply(new Command.SetDisk(id(2), 5)).state()).isEqualTo(first);

        ClusterMetadata second = first.apply(new Command.SetDisk(id(2), 6)).state();
        assertThat(second.strong().disks())
                .containsEntry(id(2), new RegisteredDisk(6, new Epoch(2)));
        assertThat(second.membership().epoch()).isEqualTo(new Epoch(2));
        assertThat(second.apply(new Command.SetDisk(id(2), 6)).state()).isEqualTo(second);

        assertThat(withoutDisks.apply(new Command.SetDisk(id(9), 5)).rejection())
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.UNKNOWN_MEMBER);
        assertThat(
                        applyAndComplete(
                                        second,
                                        new Command.Begin(new RingChange.Leave(id(2), true), null))
                                .strong()
                                .disks())
                .isEmpty();
    }

    /** Only the epochs differ, by the one that the disk replacement started. */
    @Test
    void ringChangeContinuesUnchangedAfterADiskIsReplaced() {
        Property.forAll(
                300,
                Gen.lists(commands, 0, 30),
                example -> {
                    ClusterMetadata baseline = initialMetadata(3, 8);
                    for (Command command : example) {
                        baseline = baseline.apply(command).state();
                    }
                    NodeId member = baseline.membership().states().firstKey();
                    baseline = baseline.apply(new Command.SetDisk(member, 7)).state();
                    ClusterMetadata withReplacedDisk =
                            baseline.apply(new Command.SetDisk(member, 8)).state();
                    assertEqualButOneEpochLater(
                            withReplacedDisk.membership(), baseline.membership());
                    while (baseline.membership().pendingChange() != null) {
                        baseline = advanceRingChange(baseline);
                        withReplacedDisk = advanceRingChange(withReplacedDisk);
                        assertEqualButOneEpochLater(
                                withReplacedDisk.membership(), baseline.membership());
                    }
                });
    }

    private static void assertEqualButOneEpochLater(Membership later, Membership expected) {
        assertThat(later.epoch()).isEqualTo(expected.epoch().next());
        assertThat(later.pendingChange()).isEqualTo(expected.pendingChange());
        assertThat(later.states()).isEqualTo(expected.states());
        assertThat(later.formerMembers()).isEqualTo(expected.formerMembers());
        assertThat(later.pendingDrops().keySet()).isEqualTo(expected.pendingDrops().keySet());
        assertSameRings(later.topology().readRing(), expected.topology().readRing());
        assertSameRings(later.topology().extraWriteRing(), expected.topology().extraWriteRing());
    }

    private static void assertSameRings(@Nullable Ring actual, @Nullable Ring expected) {
        assertThat(actual == null ? null : actual.withEpoch(Epoch.FIRST))
                .isEqualTo(expected == null ? null : expected.withEpoch(Epoch.FIRST));
    }

    @Test
    void newerFormatsAreRejected() {
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> MetadataCodec.decodeState(new byte[] {13}))
                .withMessageContaining("format 13");
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> MetadataCodec.decodeCommand(new byte[] {1, 99}))
                .withMessageContaining("99");
    }

    @Test
    void duplicateAdvanceCommandHasNoEffect() {
        ClusterMetadata changing =
                initialMetadata(3, 8)
                        .apply(new Command.Begin(new RingChange.Join(Member.of(id(4))), address(4)))
                        .state();
        Command advance = new Command.Advance(changing.membership().epoch());
        ClusterMetadata advancedOnce = changing.apply(advance).state();
        assertThat(advancedOnce.membership().epoch()).isEqualTo(new Epoch(3));
        assertThat(advancedOnce.apply(advance).state()).isEqualTo(advancedOnce);
    }

    @Test
    void setMemberKeepsTheCurrentValueOfOmittedAttributes() {
        Command setWeight = new Command.SetMember(id(2), 3, null);
        Command setZone = new Command.SetMember(id(2), null, "b");
        Member expected = new Member(id(2), "b", 3);
        assertThat(
                        applyAndComplete(initialMetadata(3, 8), setWeight, setZone)
                                .membership()
                                .ring()
                                .member(id(2)))
                .contains(expected);
        assertThat(
                        applyAndComplete(initialMetadata(3, 8), setZone, setWeight)
                                .membership()
                                .ring()
                                .member(id(2)))
                .contains(expected);
    }

    /** Applies the commands in order, and completes each ring change before the next command. */
    private static ClusterMetadata applyAndComplete(ClusterMetadata state, Command... commands) {
        ClusterMetadata current = state;
        for (Command command : commands) {
            current = current.apply(command).state();
            while (current.membership().pendingChange() != null) {
                current = advanceRingChange(current);
            }
        }
        return current;
    }

    private static ClusterMetadata advanceRingChange(ClusterMetadata state) {
        return state.apply(new Command.Advance(state.membership().epoch())).state();
    }

    @Test
    void setMemberRejectsUnknownMembersInvalidValuesAndConcurrentChanges() {
        ClusterMetadata changing =
                initialMetadata(3, 8).apply(new Command.SetMember(id(1), 7, null)).state();
        assertThat(changing.apply(new Command.SetMember(id(1), null, "b")).rejection())
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.CONFLICT);
        assertThat(initialMetadata(3, 8).apply(new Command.SetMember(id(9), 1, null)).rejection())
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.UNKNOWN_MEMBER);
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> new Command.SetMember(id(1), Member.MAX_WEIGHT + 1, null));
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> new Command.SetMember(id(1), null, ""));
    }

    @Test
    void aLeaveBelowTheLargestNOfAnyBucketMustBeForced() {
        ClusterMetadata fiveMembers = initialMetadata(5, 8);
        Command leave = new Command.Begin(new RingChange.Leave(id(1), false), null);
        assertThat(fiveMembers.apply(leave).rejection()).isNull();
        CommandResult result =
                fiveMembers.apply(new Command.SetBucket("b", LAST_WRITE_WINS)).state().apply(leave);
        assertThat(result.rejection())
                .isNotNull()
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.CONFLICT);
        assertThat(result.state().membership()).isEqualTo(fiveMembers.membership());
    }
}
