package coterie.cluster.membership;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.JoinResponse.Reason;
import coterie.cluster.membership.JoinResponse.Rejected;
import coterie.cluster.membership.log.MetadataLogView;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.status.Health;
import coterie.consensus.Bytes;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.ring.ClusterId;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests join requests against a fake metadata log. */
class JoinHandlerTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final NodeId N2 = new NodeId("n2");
    private static final NodeId N4 = new NodeId("n4");
    private static final ClusterId CLUSTER = new ClusterId("0123456789abcdef");

    private final Set<NodeId> unreachable = new TreeSet<>();
    private final List<Command> proposed = new ArrayList<>();
    private ClusterMetadata metadata = initial();
    private @Nullable ProposalResult forcedResult;
    private boolean isJoinCancelled;
    private Health healthOfN2 = Health.HEALTHY;
    private final JoinHandler handler =
            new JoinHandler(
                    CLUSTER,
                    new FakeClusterView(),
                    new FakeMetadataLog(),
                    listener -> listener.accept(snapshot()));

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

    private Snapshot snapshot() {
        Bytes state = Bytes.copyOf(MetadataCodec.encode(isJoinCancelled ? initial() : metadata));
        return new Snapshot(
                Generation.FIRST, new LogSlot(3), Voters.initial(List.of(N1)), List.of(), state);
    }

    private final class FakeClusterView implements ClusterView {
        @Override
        public NodeId self() {
            return N1;
        }

        @Override
        public ClusterMetadata metadata() {
            return metadata;
        }

        @Override
        public Topology topology() {
            return metadata.membership().topology();
        }

        @Override
        public boolean isReachable(NodeId member) {
            return !unreachable.contains(member);
        }

        @Override
        public Health healthOf(NodeId member) {
            return member.equals(N2) ? healthOfN2 : Health.HEALTHY;
        }
    }

    /** Commits each command immediately, unless the test has forced another result. */
    private final class FakeMetadataLog implements ClusterChanges {
        @Override
        public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
            proposed.add(command);
            if (forcedResult != null) {
                listener.accept(forcedResult);
            } else {
                CommandResult applied = metadata.apply(command);
                metadata = applied.state();
                listener.accept(
                        applied.rejection() == null
                                ? new ProposalResult.Committed(metadata)
                                : new ProposalResult.Rejected(applied.rejection()));
            }
        }

        @Override
        public MetadataLogView metadataLog() {
            return new MetadataLogView(N1, List.of(N1, N2));
        }
    }

    private static JoinRequest request(NodeId id, int port, int weight) {
        return JoinRequests.of(
                new Member(id, Member.DEFAULT_ZONE, weight),
                address(port),
                null,
                null,
                JoinCodec.formats());
    }

    private static JoinRequest replacing(NodeId replaced) {
        JoinRequest baseRequest = request(N4, 4, 1);
        return JoinRequests.of(
                baseRequest.member(), baseRequest.address(), replaced, null, baseRequest.formats());
    }

    private JoinResponse send(JoinRequest request) {
        List<JoinResponse> responses = new ArrayList<>();
        handler.handle(JoinCodec.encode(request), responses::add);
        assertThat(responses).hasSize(1);
        return responses.getFirst();
    }

    private void assertRejected(JoinRequest request, Reason reason, String... expectedDetails) {
        ClusterMetadata before = metadata;
        assertThat(send(request))
                .isInstanceOfSatisfying(
                        Rejected.class,
                        rejection -> {
                            assertThat(rejection.reason()).isEqualTo(reason);
                            assertThat(rejection.detail()).contains(expectedDetails);
                        });
        assertThat(metadata).isEqualTo(before);
    }

    private @Nullable MemberState state(NodeId id) {
        return metadata.membership().states().get(id);
    }

    @Test
    void joiningNodeBecomesMemberAndReceivesSnapshot() {
        assertThat(send(request(N4, 4, 1))).isEqualTo(new JoinResponse.Joined(CLUSTER, snapshot()));
        assertThat(state(N4)).isEqualTo(MemberState.JOINING);
        assertThat(metadata.addresses()).containsEntry(N4, address(4));
    }

    @Test
    void nodeWithZeroWeightBecomesStandbyImmediately() {
        assertThat(send(request(N4, 4, 0))).isInstanceOf(JoinResponse.Joined.class);
        assertThat(state(N4)).isEqualTo(MemberState.STANDBY);
    }

    @Test
    void joinWaitsWhileTheDiskOfAMemberStoresNothing() {
        healthOfN2 = Health.DISK_FAILED;
        assertRejected(request(N4, 4, 1), Reason.NOT_COMMITTED, "n2, whose disk has failed");
        healthOfN2 = Health.DISK_HUNG;
        assertRejected(replacing(N2), Reason.NOT_COMMITTED, "n2, whose disk hangs");
        healthOfN2 = Health.DISK_SLOW;
        assertThat(send(request(N4, 4, 1))).isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void aFailedDiskHoldsUpNeitherAStandbyNorTheReplacementOfItsStoppedNode() {
        healthOfN2 = Health.DISK_FAILED;
        assertThat(send(request(new NodeId("n5"), 5, 0))).isInstanceOf(JoinResponse.Joined.class);
        unreachable.add(N2);
        assertThat(send(replacing(N2))).isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void repeatedJoinSucceedsWithoutSecondProposal() {
        send(request(N4, 4, 1));
        assertThat(send(request(N4, 4, 1))).isInstanceOf(JoinResponse.Joined.class);
        assertThat(proposed).hasSize(1);
    }

    @Test
    void replacedMemberIsTreatedAsDeadOnlyIfUnreachable() {
        send(replacing(N2));
        assertThat(state(N2)).isEqualTo(MemberState.LEAVING);
        metadata = initial();
        unreachable.add(N2);
        send(replacing(N2));
        assertThat(state(N2)).isEqualTo(MemberState.REMOVED);
        assertRejected(request(N2, 2, 1), Reason.ID_USED_BEFORE, "n2");
    }

    @Test
    void anUnreachableMemberReturnsAtAFreeAddressIfTheVotersAgree() {
        unreachable.add(N2);
        assertRejected(request(N2, 3, 1), Reason.ADDRESS_IN_USE, "n3");
        forcedResult = new ProposalResult.NotCommitted("no leader");
        assertRejected(request(N2, 4, 1), Reason.NOT_COMMITTED, "no leader");

        forcedResult = null;
        assertThat(send(request(N2, 4, 1))).isInstanceOf(JoinResponse.Joined.class);
        assertThat(metadata.addresses()).containsEntry(N2, address(4));
        assertThat(state(N2)).isEqualTo(MemberState.ACTIVE);
    }

    private static JoinRequest asN2(
            String zone, int weight, int port, @Nullable DirectoryId directory) {
        return new JoinRequest(
                new Member(N2, zone, weight),
                address(port),
                null,
                directory == null ? null : CLUSTER,
                JoinCodec.formats(),
                ClusterVersion.LATEST.metadataFormat(),
                false,
                directory);
    }

    private void setN2(String zone, int weight) {
        metadata =
                ClusterMetadata.initial(
                                Ring.initial(
                                        List.of(Member.of(N1), new Member(N2, zone, weight)), 8),
                                Map.of(N1, address(1), N2, address(2)))
                        .upgradedTo(ClusterVersion.LATEST);
        unreachable.add(N2);
    }

    @Test
    void aNewMachineThatContradictsAStoppedMemberDoesNotTakeItsPlace() {
        setN2("b", 2);
        assertRejected(asN2("b", 0, 4, null), Reason.ID_IN_USE, "is not a standby", "--standby");
        assertRejected(asN2("d", 1, 4, null), Reason.ID_IN_USE, "in the zone b", "--zone d");
        assertRejected(inRegion(2, "east", 1, null), Reason.REJECTED, "cannot move to east");
    }

    @ParameterizedTest
    @CsvSource({"2, b, 1", "2, default, 1", "0, b, 0", "0, default, 1"})
    void aLostDiskIsReplacedWithOrWithoutTheMembersSettings(
            int memberWeight, String zone, int weight) {
        setN2("b", memberWeight);
        assertThat(send(asN2(zone, weight, 4, null))).isInstanceOf(JoinResponse.Joined.class);
        assertThat(metadata.membership().member(N2)).isEqualTo(new Member(N2, "b", memberWeight));
    }

    @Test
    void outdatedSettingsAreAcceptedWithTheMembersAddressOrDirectory() {
        setN2("b", 2);
        assertThat(send(asN2("old", 0, 2, null))).isInstanceOf(JoinResponse.Joined.class);
        assertThat(send(asN2("old", 0, 4, new DirectoryId(1, true))))
                .isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void aReplacedDirectoryNeitherJoinsNorMovesItsMember() {
        setN2("b", 1);
        metadata = metadata.apply(new Command.SetDirectory(N2, 1, 0, 0)).state();
        metadata = metadata.apply(new Command.SetDirectory(N2, 2, 1, 0)).state();
        assertRejected(asN2("b", 1, 2, new DirectoryId(1, true)), Reason.REPLACED_DIRECTORY, "n2");
        assertRejected(asN2("b", 1, 4, new DirectoryId(9, false)), Reason.REPLACED_DIRECTORY, "n2");
        assertThat(send(asN2("b", 1, 4, new DirectoryId(2, true))))
                .isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void invalidJoinIsRejectedWithReason() {
        assertRejected(
                request(N2, 4, 1),
                Reason.ID_IN_USE,
                "n2 is already a member, at h:2",
                "just stopped, try again");
        assertRejected(request(N4, 3, 1), Reason.ADDRESS_IN_USE, "n3 already has the address h:3");
        JoinRequest baseRequest = request(N4, 4, 1);
        assertRejected(
                JoinRequests.of(
                        baseRequest.member(),
                        baseRequest.address(),
                        null,
                        new ClusterId("00000000000000ff"),
                        baseRequest.formats()),
                Reason.OTHER_CLUSTER,
                "n4 belongs to the cluster 00000000000000ff",
                "n1 belongs to the cluster " + CLUSTER);
        assertRejected(
                JoinRequests.of(
                        baseRequest.member(),
                        baseRequest.address(),
                        null,
                        null,
                        new JoinRequest.Formats(9, 1, 1)),
                Reason.OTHER_FORMAT,
                "n4 reads metadata format 9",
                "n1 reads metadata format 1");
        assertThat(proposed).isEmpty();
        assertRejected(replacing(new NodeId("n9")), Reason.REJECTED, "n9 is not a member");
        List<JoinResponse> responses = new ArrayList<>();
        handler.handle(new byte[] {1, 0}, responses::add);
        assertThat(responses).hasSize(1).first().isInstanceOf(Rejected.class);
    }

    private static JoinRequest ofRelease(ClusterVersion release) {
        JoinRequest request = request(N4, 4, 1);
        return new JoinRequest(
                request.member(),
                request.address(),
                null,
                null,
                request.formats(),
                release.metadataFormat(),
                false,
                null);
    }

    /** Even a node that can read old metadata could not follow its migration. */
    @ParameterizedTest
    @EnumSource(to = "V0_9")
    void releaseBeforeTheLastCannotJoin(ClusterVersion release) {
        for (ClusterMetadata state : List.of(initial(), StoredMetadata.atBootstrap(initial()))) {
            metadata = state;
            assertRejected(
                    ofRelease(release),
                    Reason.OTHER_FORMAT,
                    "n4 supports cluster metadata up to format " + release.metadataFormat(),
                    "the cluster needs format 12; upgrade the node");
        }
        assertThat(proposed).isEmpty();
    }

    @Test
    void lastReleaseJoinsUntilTheUpgradeIsFinal() {
        JoinRequest request = ofRelease(ClusterVersion.PREVIOUS);
        metadata = initial().upgradedTo(ClusterVersion.LATEST);
        assertRejected(request, Reason.OTHER_FORMAT, "the cluster needs format 13");

        metadata = initial();
        assertThat(send(request)).isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void joinDuringRingChangeIsRejectedAndNamesThatChange() {
        send(request(N4, 4, 1));
        JoinRequest secondRequest = request(new NodeId("n5"), 5, 1);
        assertRejected(secondRequest, Reason.CHANGE_IN_PROGRESS, "n4");
        assertThat(Reason.CHANGE_IN_PROGRESS.isRetryable()).isTrue();
        metadata = metadata.apply(new Command.Cancel()).state();
        assertRejected(request(N4, 4, 1), Reason.ID_USED_BEFORE, "n4 was a member before");
        assertThat(send(secondRequest)).isInstanceOf(JoinResponse.Joined.class);
    }

    @Test
    void joinThatLosesRaceIsEvaluatedAgainstCurrentMetadata() {
        forcedResult = rejected();
        metadata =
                metadata.apply(
                                new Command.Begin(
                                        new RingChange.Join(new Member(N4, "a", 0)), address(4)))
                        .state();
        assertThat(send(request(N4, 4, 0))).isInstanceOf(JoinResponse.Joined.class);
        assertRejected(request(new NodeId("n5"), 5, 1), Reason.REJECTED, "conflicting change");
    }

    private static ProposalResult rejected() {
        return new ProposalResult.Rejected(
                new RingChangeResult.Rejected(
                        RingChangeResult.Reason.CONFLICT, "conflicting change"));
    }

    @Test
    void joinWithoutVoterMajorityFailsAsRetryable() {
        forcedResult = new ProposalResult.Unknown();
        assertRejected(request(N4, 4, 1), Reason.NOT_COMMITTED, "n1", "n2");
        forcedResult = new ProposalResult.NotCommitted("no leader");
        assertRejected(request(N4, 4, 1), Reason.NOT_COMMITTED, "no leader");
        assertThat(Reason.NOT_COMMITTED.isRetryable()).isTrue();
    }

    @Test
    void joinCancelledBeforeResponseIsRejected() {
        isJoinCancelled = true;
        assertThat(send(request(N4, 4, 1)))
                .isInstanceOfSatisfying(
                        Rejected.class,
                        rejection ->
                                assertThat(rejection.reason()).isEqualTo(Reason.ID_USED_BEFORE));
    }

    @Test
    void formerMemberRejectsJoinRequests() {
        metadata =
                metadata.apply(
                                new Command.Begin(
                                        new RingChange.Join(new Member(N4, "a", 0)), address(4)))
                        .state();
        metadata = metadata.apply(new Command.Begin(new RingChange.Remove(N1, true), null)).state();
        while (metadata.membership().pendingChange() != null) {
            metadata = metadata.apply(new Command.Advance(metadata.membership().epoch())).state();
        }
        assertRejected(request(new NodeId("n5"), 5, 1), Reason.OTHER, "n1 is no longer a member");
    }

    private static JoinRequest inRegion(
            int number, String region, int weight, @Nullable NodeId replaces) {
        return new JoinRequest(
                new Member(new NodeId("n" + number), "a", weight, region),
                address(number),
                replaces,
                null,
                JoinCodec.formats(),
                ClusterVersion.LATEST.metadataFormat(),
                true,
                null);
    }

    @Test
    void joinOutsideTheHomeRegionHasItsOwnFormat() {
        assertThat(JoinCodec.encode(inRegion(4, "east", 0, null))[0])
                .isNotEqualTo((byte) JoinCodec.FORMAT);
        assertThat(JoinCodec.encode(inRegion(4, "home", 0, null))[0])
                .isEqualTo((byte) JoinCodec.FORMAT);
    }

    @Test
    void invalidJoinsOfAClusterWithRegionsAreRejectedByName() {

        assertRejected(inRegion(4, "east", 1, null), Reason.REJECTED, "east would have 1 members");
        assertRejected(
                inRegion(4, "east", 1, N2),
                Reason.REJECTED,
                "n4 of the region east cannot replace n2 of the region home");
        for (int number = 4; number <= 6; number++) {
            assertThat(send(inRegion(number, "r" + number, 0, null)))
                    .isInstanceOf(JoinResponse.Joined.class);
        }

        assertRejected(
                inRegion(7, "fifth", 0, null), Reason.REJECTED, "fifth", "at most 4 regions");
        assertRejected(
                request(new NodeId("n7"), 7, 1),
                Reason.REJECTED,
                "n7 needs --region",
                "[home, r4, r5, r6]");
        assertRejected(
                inRegion(4, "r5", 0, null), Reason.REJECTED, "region r4, and cannot move to r5");
        assertThat(send(request(N4, 4, 1)))
                .as("after a lost disk")
                .isInstanceOf(JoinResponse.Joined.class);
        assertThat(send(inRegion(7, "home", 1, null))).isInstanceOf(JoinResponse.Joined.class);
    }
}
