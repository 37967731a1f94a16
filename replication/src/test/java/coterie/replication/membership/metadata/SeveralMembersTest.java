package coterie.replication.membership.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.api.BucketProperties;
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

/** The commands of metadata format 5: changes of several members, and the lease. */
class SeveralMembersTest {

    private static final long SECOND = 1_000_000_000L;

    static final ClusterMetadata FIVE =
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
                                .<RingChange>map(one -> new RingChange.Remove(node(one), force))
                                .toList()),
                null);
    }

    /** Applies the command, and checks that it and its result survive their codec. */
    private static ClusterMetadata applied(ClusterMetadata before, Command command)
            throws MalformedException {
        assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(command))).isEqualTo(command);
        CommandResult applied = before.apply(command);
        assertThat(applied.rejected()).isNull();
        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(applied.state())))
                .isEqualTo(applied.state());
        return applied.state();
    }

    @Test
    void theFormatStaysNewAfterTheChangeHasFinished() throws MalformedException {
        ClusterMetadata state = applied(FIVE, remove(false, 4, 5));
        assertThat(state.membership().states())
                .containsEntry(node(4), MemberState.REMOVED)
                .containsEntry(node(5), MemberState.REMOVED);

        while (state.membership().undertaking() != null) {
            state = applied(state, new Command.Advance(state.membership().epoch()));
        }

        assertThat(state.membership().former()).containsExactly(node(4), node(5));
        assertThat(MetadataCodec.formatOf(state)).isEqualTo(5);
        assertThat(MetadataCodec.formatOf(applied(FIVE, remove(false, 4)))).isEqualTo(1);
    }

    @Test
    void theMembersAreCountedTogether() throws MalformedException {
        assertThat(FIVE.apply(remove(false, 3, 4, 5)).rejected().detail())
                .startsWith("without n3, n4, n5 there are 2 members, fewer than a bucket's n of 3");
        assertThat(FIVE.apply(remove(true, 1, 2, 3, 4, 5)).rejected().detail())
                .contains("are the last members");
        assertThat(FIVE.apply(remove(true, 4, 9)).state()).isEqualTo(FIVE);
        assertThat(applied(FIVE, remove(true, 3, 4, 5)).membership().undertaking().next().members())
                .hasSize(2);
        assertThatThrownBy(() -> remove(true, 4, 4)).hasMessage("a member is named twice");
    }

    @Test
    void severalMembersGetAWeightInOneChange() throws MalformedException {
        Command both =
                new Command.SetMembers(
                        List.of(
                                new Command.SetMember(node(1), 3, null),
                                new Command.SetMember(node(2), 3, null)));

        assertThat(applied(FIVE, both).membership().undertaking().next().members())
                .extracting(Member::weight)
                .containsExactly(3, 3, 1, 1, 1);
    }

    @Test
    void aShorterLeaseIsAwaitedInFullUntilItIsConfirmedInTheNextEpoch() throws MalformedException {
        Command shorten = new Command.SetLease(2 * SECOND, Epoch.FIRST);

        ClusterMetadata shorter = applied(FIVE, shorten);

        assertThat(shorter.lease()).isEqualTo(new LeaseMetadata(2 * SECOND, 10 * SECOND));
        assertThat(applied(shorter, shorten)).as("a late duplicate").isEqualTo(shorter);
        assertThat(applied(shorter, new Command.SetLease(2 * SECOND, Epoch.FIRST.next())).lease())
                .isEqualTo(new LeaseMetadata(2 * SECOND, 2 * SECOND));
    }

    @Test
    void aTimeToLiveIsEncodedInTheNewestFormatOnly() throws MalformedException {
        Command set =
                new Command.SetBucket(
                        "b",
                        BucketProperties.DEFAULT.withTtl(BucketProperties.MAX_TTL_MILLIS),
                        true);
        ClusterMetadata state =
                ClusterMetadata.initial(Ring.initial(List.of(Member.of(new NodeId("n1"))), 2))
                        .apply(set)
                        .state();
        assertThat(state.supports(ClusterVersion.V0_3)).isTrue();
        assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(set))).isEqualTo(set);
        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(state)).bucket("b").ttlMillis())
                .isEqualTo(BucketProperties.MAX_TTL_MILLIS);
    }
}
