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
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClusterMetadataTest {

    private static final BucketProperties LAST_WINS =
            new BucketProperties(
                    5,
                    new ReplicaCount.Exactly(1),
                    ReplicaCount.Word.ALL,
                    Quorum.Kind.STRICT,
                    BucketProperties.Conflict.LAST_WRITE_WINS);

    private static NodeId id(int number) {
        return new NodeId("n" + number);
    }

    private static MemberAddress address(int number) {
        return new MemberAddress(
                new HostPort("127.0.0.1", 7_100 + number), new HostPort("::1", 8_100 + number));
    }

    private static ClusterMetadata initial(int members, int partitions) {
        TreeMap<NodeId, MemberAddress> addresses = new TreeMap<>();
        for (int i = 1; i <= members; i++) {
            addresses.put(id(i), address(i));
        }
        List<Member> all = addresses.keySet().stream().map(Member::of).toList();
        return ClusterMetadata.initial(Ring.initial(all, partitions), addresses);
    }

    private static final Gen<Command> commands =
            random -> {
                int who = 1 + random.nextInt(8);
                Member member = new Member(id(who), "zone " + who % 3, random.nextInt(3));
                return switch (random.nextInt(17)) {
                    case 14 -> new Command.Identify(new ClusterId("00000000000000a" + who));
                    case 15, 16 -> new Command.SetDisk(id(who), random.nextInt(2));
                    case 0, 1 -> new Command.Begin(new RingChange.Join(member), address(who));
                    case 2 -> new Command.Begin(new RingChange.Leave(id(who), true), null);
                    case 3 -> new Command.Begin(new RingChange.Remove(id(who), false), null);
                    case 4 ->
                            new Command.Begin(
                                    new RingChange.Replace(
                                            id(1 + random.nextInt(8)),
                                            member,
                                            random.nextBoolean()),
                                    address(who));
                    case 5 -> new Command.Begin(new RingChange.Reshape(member), null);
                    case 6 -> new Command.Cancel();
                    case 11 ->
                            new Command.SetMember(
                                    id(who),
                                    random.nextBoolean() ? null : random.nextInt(3),
                                    random.nextBoolean() ? null : "zone " + who % 3);
                    case 7 -> new Command.SetBucket("b" + who, LAST_WINS);
                    case 8 -> new Command.Dropped(id(who), new Epoch(1 + random.nextInt(9)));
                    case 9 -> new Command.Relocate(id(who), address(who + 10));
                    case 10 -> new Command.NewGeneration(new Epoch(1 + random.nextInt(9)));
                    default -> new Command.Advance(new Epoch(1 + random.nextInt(9)));
                };
            };

    @Test
    void everyStateAndEveryCommandSurvivesItsBytes() {
        Property.forAll(
                200,
                Gen.lists(commands, 0, 30),
                example -> {
                    ClusterMetadata state = initial(3, 8);
                    for (Command command : example) {
                        Command read = MetadataCodec.decodeCommand(MetadataCodec.encode(command));
                        assertThat(read).isEqualTo(command);
                        state = state.apply(read).state();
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
    void bytesThatWereTamperedWithAreNoStateOrAnother() {
        ClusterMetadata newest = initial(3, 8).apply(new Command.SetDisk(id(3), 5)).state();
        byte[] sound = MetadataCodec.encode(newest);
        Property.forAll(
                2_000,
                Gen.ints(0, sound.length * 256 - 1),
                example -> {
                    byte[] bytes = sound.clone();
                    bytes[example / 256] = example.byteValue();
                    try {
                        MetadataCodec.decodeState(bytes);
                    } catch (MalformedException expected) {
                        assertThat(expected).hasMessageMatching("(?s).+");
                    }
                });
        for (int length = 0; length < sound.length; length++) {
            byte[] cut = Arrays.copyOf(sound, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> MetadataCodec.decodeState(cut));
        }
    }

    @Test
    void aStateAndACommandAreLaidOutForKeeps() {
        ClusterMetadata state = initial(1, 2).apply(new Command.SetBucket("b", LAST_WINS)).state();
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

    /** Members that know no such id read the state as long as it has none. */
    @Test
    void theClustersOwnIdIsGivenOnceAndTellsAnotherFormat() {
        ClusterMetadata plain = initial(1, 2);
        Command first = new Command.Identify(new ClusterId("00000000deadbeef"));
        ClusterMetadata named = plain.apply(first).state();

        assertThat(named.id()).isEqualTo(new ClusterId("00000000deadbeef"));
        assertThat(named.apply(new Command.Identify(new ClusterId("00000000000000aa"))).state())
                .isEqualTo(named);
        String hex = HexFormat.of().formatHex(MetadataCodec.encode(plain));
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(named)))
                .isEqualTo("02" + hex.substring(2) + "10" + "30303030303030306465616462656566");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(first)))
                .isEqualTo("01" + "09" + "10" + "30303030303030306465616462656566");
    }

    /** Members that know of no disks read the state as long as nobody has told one. */
    @Test
    void membersDisksTellAnotherFormat() {
        ClusterMetadata plain = initial(1, 2);
        Command first = new Command.SetDisk(id(1), 0xdead);
        ClusterMetadata known = plain.apply(first).state();
        ClusterMetadata replaced = known.apply(new Command.SetDisk(id(1), -1)).state();

        String hex = HexFormat.of().formatHex(MetadataCodec.encode(plain)).substring(2);
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(known)))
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
        Command name = new Command.Identify(new ClusterId("00000000deadbeef"));
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(known.apply(name).state())))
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
    void anotherDiskOfAMemberBeginsAnEpochAndItsFirstOneDoesNot() {
        ClusterMetadata none = initial(3, 8);
        ClusterMetadata first = none.apply(new Command.SetDisk(id(2), 5)).state();
        assertThat(first.strong().disks())
                .containsExactly(Map.entry(id(2), new RegisteredDisk(5, null)));
        assertThat(first.membership()).isEqualTo(none.membership());
        assertThat(first.apply(new Command.SetDisk(id(2), 5)).state()).isEqualTo(first);

        ClusterMetadata second = first.apply(new Command.SetDisk(id(2), 6)).state();
        assertThat(second.strong().disks())
                .containsEntry(id(2), new RegisteredDisk(6, new Epoch(2)));
        assertThat(second.membership().epoch()).isEqualTo(new Epoch(2));
        assertThat(second.apply(new Command.SetDisk(id(2), 6)).state()).isEqualTo(second);

        assertThat(none.apply(new Command.SetDisk(id(9), 5)).rejected())
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.UNKNOWN_MEMBER);
        assertThat(
                        after(second, new Command.Begin(new RingChange.Leave(id(2), true), null))
                                .strong()
                                .disks())
                .isEmpty();
    }

    /** But for the epochs' numbers: they are ahead by the one that the disk has begun. */
    @Test
    void aChangeInProgressGoesOnAfterAnotherDiskAsIfNothingHadBeen() {
        Property.forAll(
                300,
                Gen.lists(commands, 0, 30),
                example -> {
                    ClusterMetadata undisturbed = initial(3, 8);
                    for (Command command : example) {
                        undisturbed = undisturbed.apply(command).state();
                    }
                    NodeId member = undisturbed.membership().states().firstKey();
                    undisturbed = undisturbed.apply(new Command.SetDisk(member, 7)).state();
                    ClusterMetadata disturbed =
                            undisturbed.apply(new Command.SetDisk(member, 8)).state();
                    assertSameButLater(disturbed.membership(), undisturbed.membership());
                    while (undisturbed.membership().undertaking() != null) {
                        undisturbed = advanced(undisturbed);
                        disturbed = advanced(disturbed);
                        assertSameButLater(disturbed.membership(), undisturbed.membership());
                    }
                });
    }

    private static void assertSameButLater(Membership later, Membership other) {
        assertThat(later.epoch()).isEqualTo(other.epoch().next());
        assertThat(later.undertaking()).isEqualTo(other.undertaking());
        assertThat(later.states()).isEqualTo(other.states());
        assertThat(later.former()).isEqualTo(other.former());
        assertThat(later.dropping().keySet()).isEqualTo(other.dropping().keySet());
        assertSameRings(later.topology().reads(), other.topology().reads());
        assertSameRings(later.topology().also(), other.topology().also());
    }

    private static void assertSameRings(@Nullable Ring one, @Nullable Ring other) {
        assertThat(one == null ? null : one.at(Epoch.FIRST))
                .isEqualTo(other == null ? null : other.at(Epoch.FIRST));
    }

    @Test
    void newerFormatsAreRejected() {
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> MetadataCodec.decodeState(new byte[] {7}))
                .withMessageContaining("format 7");
        assertThatExceptionOfType(MalformedException.class)
                .isThrownBy(() -> MetadataCodec.decodeCommand(new byte[] {1, 99}))
                .withMessageContaining("99");
    }

    @Test
    void aStepIsTakenOnceHoweverOftenItIsProposed() {
        ClusterMetadata begun =
                initial(3, 8)
                        .apply(new Command.Begin(new RingChange.Join(Member.of(id(4))), address(4)))
                        .state();
        Command advance = new Command.Advance(begun.membership().epoch());
        ClusterMetadata once = begun.apply(advance).state();
        assertThat(once.membership().epoch()).isEqualTo(new Epoch(3));
        assertThat(once.apply(advance).state()).isEqualTo(once);
    }

    @Test
    void whatIsNotNamedOfAMemberStaysAsItIsWhenItsTurnComes() {
        Command weigh = new Command.SetMember(id(2), 3, null);
        Command move = new Command.SetMember(id(2), null, "b");
        Member wanted = new Member(id(2), "b", 3);
        assertThat(after(initial(3, 8), weigh, move).membership().ring().member(id(2)))
                .contains(wanted);
        assertThat(after(initial(3, 8), move, weigh).membership().ring().member(id(2)))
                .contains(wanted);
    }

    /** One after the other, each up to the end of the change that it begins. */
    private static ClusterMetadata after(ClusterMetadata state, Command... commands) {
        ClusterMetadata now = state;
        for (Command command : commands) {
            now = now.apply(command).state();
            while (now.membership().undertaking() != null) {
                now = advanced(now);
            }
        }
        return now;
    }

    private static ClusterMetadata advanced(ClusterMetadata state) {
        return state.apply(new Command.Advance(state.membership().epoch())).state();
    }

    @Test
    void aMemberIsSetOnlyWhereThereIsOneAndNothingIsInProgress() {
        ClusterMetadata begun = initial(3, 8).apply(new Command.SetMember(id(1), 7, null)).state();
        assertThat(begun.apply(new Command.SetMember(id(1), null, "b")).rejected())
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.CONFLICT);
        assertThat(initial(3, 8).apply(new Command.SetMember(id(9), 1, null)).rejected())
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.UNKNOWN_MEMBER);
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> new Command.SetMember(id(1), Member.MAX_WEIGHT + 1, null));
        assertThatExceptionOfType(IllegalArgumentException.class)
                .isThrownBy(() -> new Command.SetMember(id(1), null, ""));
    }

    @Test
    void aLeaveBelowTheLargestNOfAnyBucketMustBeForced() {
        ClusterMetadata five = initial(5, 8);
        Command leave = new Command.Begin(new RingChange.Leave(id(1), false), null);
        assertThat(five.apply(leave).rejected()).isNull();
        CommandResult applied =
                five.apply(new Command.SetBucket("b", LAST_WINS)).state().apply(leave);
        assertThat(applied.rejected())
                .isNotNull()
                .extracting(RingChangeResult.Rejected::reason)
                .isEqualTo(RingChangeResult.Reason.CONFLICT);
        assertThat(applied.state().membership()).isEqualTo(five.membership());
    }
}
