package coterie.cluster.metadata;

import static coterie.cluster.metadata.MetadataExamples.COMMANDS;
import static coterie.cluster.metadata.MetadataExamples.LAST_WRITE_WINS;
import static coterie.cluster.metadata.MetadataExamples.address;
import static coterie.cluster.metadata.MetadataExamples.id;
import static coterie.cluster.metadata.MetadataExamples.initialMetadata;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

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
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class ClusterMetadataTest {

    @Test
    void statesAndCommandsRoundTripThroughTheCodec() {
        Property.forAll(
                200,
                Gen.lists(COMMANDS, 0, 30),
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
                Gen.lists(COMMANDS, 0, 30),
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
                .isThrownBy(() -> MetadataCodec.decodeState(new byte[] {14}))
                .withMessageContaining("format 14");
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

    /** Steps and steps back name the current epoch, so that most of them apply. */
    @Test
    void postponedChangesKeepTheirInvariantsAndSurviveTheCodec() {
        Property.forAll(
                300,
                Gen.lists(COMMANDS, 0, 60),
                commands -> {
                    ClusterMetadata state =
                            initialMetadata(4, 16).upgradedTo(ClusterVersion.LATEST);
                    for (Command drawn : commands) {
                        Epoch epoch = state.membership().epoch();
                        Command command =
                                switch (drawn) {
                                    case Command.Begin begin when begin.address() != null ->
                                            new Command.Postpone(begin);
                                    case Command.SetMember set -> new Command.Postpone(set);
                                    case Command.Advance _, Command.Dropped _, Command.Identify _ ->
                                            new Command.Advance(epoch);
                                    case Command.SetDisk _ -> new Command.StepBack(epoch);
                                    default -> drawn;
                                };
                        assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(command)))
                                .isEqualTo(command);
                        state = state.apply(command).state();
                        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(state)))
                                .isEqualTo(state);
                        assertThat(state.addresses().keySet())
                                .isEqualTo(state.membership().states().keySet());
                    }
                });
    }
}
