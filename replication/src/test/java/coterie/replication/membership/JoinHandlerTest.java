package coterie.replication.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.consensus.Bytes;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.replication.membership.JoinResponse.Reason;
import coterie.replication.membership.JoinResponse.Refused;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.CommandResult;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.ring.Topology;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Nodes ask a member to let them join; the log is played by the test. */
class JoinHandlerTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N4 = new NodeId("n4");
    private static final ClusterId CLUSTER = new ClusterId("0123456789abcdef");

    private final Set<NodeId> unreachable = new TreeSet<>();
    private final List<Command> proposed = new ArrayList<>();
    private ClusterMetadata agreed = initial();
    private @Nullable ProposalResult decision;
    private boolean isUndone;
    private final JoinHandler admission =
            new JoinHandler(CLUSTER, new View(), new Log(), listener -> listener.accept(present()));

    private static ClusterMetadata initial() {
        Map<NodeId, MemberAddress> addresses = new TreeMap<>();
        List<Member> members = new ArrayList<>();
        for (int i = 1; i <= 3; i++) {
            NodeId id = new NodeId("n" + i);
            members.add(Member.of(id));
            addresses.put(id, address(i));
        }
        return ClusterMetadata.initial(Ring.initial(members, 8), addresses);
    }

    private static MemberAddress address(int port) {
        return new MemberAddress(new HostPort("h", port), new HostPort("h", 100 + port));
    }

    private Snapshot present() {
        Bytes state = Bytes.copyOf(MetadataCodec.encode(isUndone ? initial() : agreed));
        return new Snapshot(
                Generation.FIRST, new LogSlot(3), Voters.initial(List.of(N1)), List.of(), state);
    }

    private final class View implements ClusterView {
        @Override
        public NodeId self() {
            return N1;
        }

        @Override
        public ClusterMetadata agreed() {
            return agreed;
        }

        @Override
        public Topology topology() {
            return agreed.membership().topology();
        }

        @Override
        public boolean isReachable(NodeId member) {
            return !unreachable.contains(member);
        }

        @Override
        public Epoch highestEpochHeard() {
            return agreed.membership().epoch();
        }
    }

    /** Agrees at once, or does what the test says instead. */
    private final class Log implements ClusterChanges {
        @Override
        public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
            proposed.add(command);
            if (decision != null) {
                listener.accept(decision);
            } else {
                CommandResult applied = agreed.apply(command);
                agreed = applied.state();
                listener.accept(
                        applied.rejected() == null
                                ? new ProposalResult.Agreed(agreed)
                                : new ProposalResult.Rejected(applied.rejected()));
            }
        }

        @Override
        public MetadataLogView metadataLog() {
            return new MetadataLogView(N1, List.of(N1, N2));
        }
    }

    private static JoinRequest request(NodeId id, int port, int weight) {
        return new JoinRequest(
                new Member(id, "a", weight), address(port), null, null, JoinCodec.formats());
    }

    private static JoinRequest replacing(NodeId replaced) {
        JoinRequest plain = request(N4, 4, 1);
        return new JoinRequest(plain.member(), plain.address(), replaced, null, plain.formats());
    }

    private JoinResponse ask(JoinRequest request) {
        List<JoinResponse> answers = new ArrayList<>();
        admission.asked(JoinCodec.encode(request), answers::add);
        assertThat(answers).hasSize(1);
        return answers.getFirst();
    }

    private void assertRejected(JoinRequest request, Reason reason, String... words) {
        ClusterMetadata before = agreed;
        assertThat(ask(request))
                .isInstanceOfSatisfying(
                        Refused.class,
                        rejection -> {
                            assertThat(rejection.reason()).isEqualTo(reason);
                            assertThat(rejection.detail()).contains(words);
                        });
        assertThat(agreed).isEqualTo(before);
    }

    private @Nullable MemberState state(NodeId id) {
        return agreed.membership().states().get(id);
    }

    @Test
    void aNodeBecomesAMemberAndIsToldAllThatIsAgreedOn() {
        assertThat(ask(request(N4, 4, 1))).isEqualTo(new JoinResponse.Joined(CLUSTER, present()));
        assertThat(state(N4)).isEqualTo(MemberState.JOINING);
        assertThat(agreed.addresses()).containsEntry(N4, address(4));
    }

    @Test
    void aStandbyBecomesOneAtOnce() {
        assertThat(ask(request(N4, 4, 0))).isInstanceOf(JoinResponse.Joined.class);
        assertThat(state(N4)).isEqualTo(MemberState.STANDBY);
    }

    @Test
    void whoAsksAgainIsToldAgainAndNothingChanges() {
        ask(request(N4, 4, 1));
        assertThat(ask(request(N4, 4, 1))).isInstanceOf(JoinResponse.Joined.class);
        assertThat(proposed).hasSize(1);
    }

    @Test
    void whoIsReplacedIsGivenUpOnlyIfItCannotBeReached() {
        ask(replacing(N2));
        assertThat(state(N2)).isEqualTo(MemberState.LEAVING);
        agreed = initial();
        unreachable.add(N2);
        ask(replacing(N2));
        assertThat(state(N2)).isEqualTo(MemberState.REMOVED);
        assertRejected(request(N2, 2, 1), Reason.ID_USED_BEFORE, "n2");
    }

    @Test
    void whoCannotBeAMemberIsToldWhy() {
        assertRejected(request(N2, 4, 1), Reason.ID_IN_USE, "n2 is already a member, at h:2");
        assertRejected(request(N4, 3, 1), Reason.ADDRESS_IN_USE, "n3 already has the address h:3");
        JoinRequest plain = request(N4, 4, 1);
        assertRejected(
                new JoinRequest(
                        plain.member(),
                        plain.address(),
                        null,
                        new ClusterId("00000000000000ff"),
                        plain.formats()),
                Reason.OTHER_CLUSTER,
                "n4 belongs to the cluster 00000000000000ff",
                "n1 belongs to the cluster " + CLUSTER);
        assertRejected(
                new JoinRequest(
                        plain.member(),
                        plain.address(),
                        null,
                        null,
                        new JoinRequest.Formats(9, 1, 1)),
                Reason.OTHER_FORMAT,
                "n4 reads metadata format 9",
                "n1 reads metadata format 1");
        assertThat(proposed).isEmpty();
        assertRejected(replacing(new NodeId("n9")), Reason.REJECTED, "n9 is not a member");
        List<JoinResponse> answers = new ArrayList<>();
        admission.asked(new byte[] {1, 0}, answers::add);
        assertThat(answers).hasSize(1).first().isInstanceOf(Refused.class);
    }

    @Test
    void aProgramOfTheFirstVersionJoinsAsLongAsItCanReadWhatIsAgreedOn() {
        JoinRequest plain = request(N4, 4, 1);
        JoinRequest old =
                new JoinRequest(plain.member(), plain.address(), null, null, plain.formats(), 1);
        agreed = agreed.apply(new Command.Identify(new ClusterId("00000000000000aa"))).state();
        assertRejected(old, Reason.OTHER_FORMAT, "n4 supports cluster metadata up to format 1");

        agreed = initial().apply(new Command.SetDisk(new NodeId("n1"), 1)).state();
        assertRejected(old, Reason.OTHER_FORMAT, "the cluster uses format 3");

        agreed = initial();

        assertThat(ask(old)).isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void oneChangeIsInProgressAtATimeAndItIsSaidWhich() {
        ask(request(N4, 4, 1));
        JoinRequest next = request(new NodeId("n5"), 5, 1);
        assertRejected(next, Reason.CHANGE_UNDER_WAY, "n4");
        assertThat(Reason.CHANGE_UNDER_WAY.mayPass()).isTrue();
        agreed = agreed.apply(new Command.Cancel()).state();
        assertRejected(request(N4, 4, 1), Reason.ID_USED_BEFORE, "n4 was a member before");
        assertThat(ask(next)).isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void whoLosesARaceIsToldWhatStandsInItsWayNow() {
        decision = rejected();
        agreed =
                agreed.apply(
                                new Command.Begin(
                                        new RingChange.Join(new Member(N4, "a", 0)), address(4)))
                        .state();
        assertThat(ask(request(N4, 4, 0))).isInstanceOf(JoinResponse.Joined.class);
        assertRejected(request(new NodeId("n5"), 5, 1), Reason.REJECTED, "why not");
    }

    private static ProposalResult rejected() {
        return new ProposalResult.Rejected(
                new RingChangeResult.Rejected(RingChangeResult.Reason.CONFLICT, "why not"));
    }

    @Test
    void withoutAMajorityItMayBeAskedAgain() {
        decision = new ProposalResult.Unknown();
        assertRejected(request(N4, 4, 1), Reason.NOT_AGREED, "n1", "n2");
        decision = new ProposalResult.NotAgreed("nobody leads");
        assertRejected(request(N4, 4, 1), Reason.NOT_AGREED, "nobody leads");
        assertThat(Reason.NOT_AGREED.mayPass()).isTrue();
    }

    @Test
    void aMemberThatWasUndoneMeanwhileIsNone() {
        isUndone = true;
        assertThat(ask(request(N4, 4, 1)))
                .isInstanceOfSatisfying(
                        Refused.class,
                        rejection ->
                                assertThat(rejection.reason()).isEqualTo(Reason.ID_USED_BEFORE));
    }

    @Test
    void oneThatIsNoMemberItselfLetsNobodyIn() {
        agreed =
                agreed.apply(
                                new Command.Begin(
                                        new RingChange.Join(new Member(N4, "a", 0)), address(4)))
                        .state();
        agreed = agreed.apply(new Command.Begin(new RingChange.Remove(N1, true), null)).state();
        while (agreed.membership().undertaking() != null) {
            agreed = agreed.apply(new Command.Advance(agreed.membership().epoch())).state();
        }
        assertRejected(request(new NodeId("n5"), 5, 1), Reason.OTHER, "n1 is no longer a member");
    }
}
