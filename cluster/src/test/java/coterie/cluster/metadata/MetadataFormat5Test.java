package coterie.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.bucket.BucketProperties;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.binary.MalformedException;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tests the commands of metadata format 5: ring changes of several members, the lease length, and a
 * bucket's time to live.
 */
class MetadataFormat5Test {

    private static final long SECOND = 1_000_000_000L;

    static final ClusterMetadata FIVE_MEMBERS =
            ClusterMetadata.initial(
                    Ring.initial(
                            IntStream.rangeClosed(1, 5).mapToObj(i -> Member.of(node(i))).toList(),
                            16));

    private static NodeId node(int number) {
        return new NodeId("n" + number);
    }

    private static Command remove(boolean force, Integer... numbers) {
        return new Command.Begin(
                RingChange.of(
                        Stream.of(numbers)
                                .<RingChange>map(
                                        number -> new RingChange.Remove(node(number), force))
                                .toList()),
                null);
    }

    /**
     * Applies the command, and checks that it and the resulting state round-trip through the codec.
     */
    private static ClusterMetadata applyAndCheckCodec(ClusterMetadata before, Command command)
            throws MalformedException {
        assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(command))).isEqualTo(command);
        CommandResult result = before.apply(command);
        assertThat(result.rejection()).isNull();
        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(result.state())))
                .isEqualTo(result.state());
        return result.state();
    }

    @Test
    void severalMembersAreRemovedInOneChange() throws MalformedException {
        ClusterMetadata state = applyAndCheckCodec(FIVE_MEMBERS, remove(false, 4, 5));
        assertThat(state.membership().states())
                .containsEntry(node(4), MemberState.REMOVED)
                .containsEntry(node(5), MemberState.REMOVED);

        while (state.membership().pendingChange() != null) {
            state = applyAndCheckCodec(state, new Command.Advance(state.membership().epoch()));
        }

        assertThat(state.membership().formerMembers()).containsExactly(node(4), node(5));
    }

    @Test
    void multiMemberRemovalIsValidatedAsAWhole() throws MalformedException {
        assertThat(FIVE_MEMBERS.apply(remove(false, 3, 4, 5)).rejection().detail())
                .startsWith("without n3, n4, n5 there are 2 members, fewer than a bucket's n of 3");
        assertThat(FIVE_MEMBERS.apply(remove(true, 1, 2, 3, 4, 5)).rejection().detail())
                .contains("are the last members");
        assertThat(FIVE_MEMBERS.apply(remove(true, 4, 9)).state()).isEqualTo(FIVE_MEMBERS);
        assertThat(
                        applyAndCheckCodec(FIVE_MEMBERS, remove(true, 3, 4, 5))
                                .membership()
                                .pendingChange()
                                .targetRing()
                                .members())
                .hasSize(2);
        assertThatThrownBy(() -> remove(true, 4, 4)).hasMessage("a member is named twice");
    }

    @Test
    void severalMembersGetAWeightInOneChange() throws MalformedException {
        Command setWeights =
                new Command.SetMembers(
                        List.of(
                                new Command.SetMember(node(1), 3, null),
                                new Command.SetMember(node(2), 3, null)));

        assertThat(
                        applyAndCheckCodec(FIVE_MEMBERS, setWeights)
                                .membership()
                                .pendingChange()
                                .targetRing()
                                .members())
                .extracting(Member::weight)
                .containsExactly(3, 3, 1, 1, 1);
    }

    @Test
    void leaderWaitsForTheOldLeaseUntilAShorterOneIsConfirmedInTheNextEpoch()
            throws MalformedException {
        Command shorten = new Command.SetLease(2 * SECOND, Epoch.FIRST);

        ClusterMetadata shorter = applyAndCheckCodec(FIVE_MEMBERS, shorten);

        assertThat(shorter.lease()).isEqualTo(new LeaseMetadata(2 * SECOND, 10 * SECOND));
        assertThat(applyAndCheckCodec(shorter, shorten)).as("a late duplicate").isEqualTo(shorter);
        assertThat(
                        applyAndCheckCodec(
                                        shorter,
                                        new Command.SetLease(2 * SECOND, Epoch.FIRST.next()))
                                .lease())
                .isEqualTo(new LeaseMetadata(2 * SECOND, 2 * SECOND));
    }

    @Test
    void bucketTimeToLiveRoundTrips() throws MalformedException {
        Command set =
                new Command.SetBucket(
                        "b",
                        BucketProperties.DEFAULT.withTtl(BucketProperties.MAX_TTL_MILLIS),
                        true);
        ClusterMetadata state =
                ClusterMetadata.initial(Ring.initial(List.of(Member.of(new NodeId("n1"))), 2))
                        .apply(set)
                        .state();

        assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(set))).isEqualTo(set);
        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(state)).bucket("b").ttlMillis())
                .isEqualTo(BucketProperties.MAX_TTL_MILLIS);
    }
}
