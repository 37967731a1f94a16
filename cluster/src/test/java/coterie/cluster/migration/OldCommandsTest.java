package coterie.cluster.migration;

import static coterie.cluster.metadata.ClusterVersion.V0_2;
import static coterie.cluster.metadata.ClusterVersion.V0_4;
import static coterie.cluster.metadata.ClusterVersion.V0_5;
import static coterie.cluster.metadata.ClusterVersion.V0_6;
import static coterie.cluster.metadata.ClusterVersion.V0_7;
import static coterie.cluster.metadata.ClusterVersion.V0_8;
import static coterie.cluster.metadata.ClusterVersion.V0_9;
import static coterie.cluster.metadata.MetadataExamples.id;
import static coterie.cluster.migration.OldMetadata.after;
import static coterie.cluster.migration.OldMetadata.bootstrapped;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** A log that an old release wrote must replay to the metadata that this release had. */
class OldCommandsTest {
    private static final Command BEGIN = new Command.BeginQuorumCheck("b", 7);
    private static final Command CLEAR = new Command.EndQuorumChange("b", 7, Epoch.FIRST);

    private static ClusterMetadata at(ClusterVersion version) {
        return after(bootstrapped(3, 8), new Command.SetStrongCopies(3)).upgradedTo(version);
    }

    private static BucketProperties bucketAfter(ClusterVersion version, Command... commands) {
        return after(at(version), commands).bucket("b");
    }

    private static Command set(int n, ReplicaCount w) {
        return new Command.SetBucket(
                "b",
                new BucketProperties(
                        n, w, w, Quorum.Kind.SLOPPY, BucketProperties.Conflict.SIBLINGS));
    }

    private static Command setN(int n) {
        return set(n, ReplicaCount.Symbolic.ALL);
    }

    @Test
    void earlierNIsRecordedOnlyOnceStrongKeysHaveAReplicaCount() {
        assertThat(after(bootstrapped(3, 8), setN(2)).bucket("b").earlierN().values()).isEmpty();
        assertThat(bucketAfter(V0_2, setN(2)).earlierN().values()).containsExactly(3);
    }

    @Test
    void acceptedLossSkipsFencingTokensFromVersion05() {
        Command[] commands = {new Command.SetDisk(id(1), 1), new Command.AcceptLoss(Epoch.FIRST)};

        assertThat(after(at(V0_4), commands).strong().fencingFloor()).isZero();
        assertThat(after(at(V0_5), commands).strong().fencingFloor())
                .isGreaterThan(Integer.MAX_VALUE);
    }

    @Test
    void raisedWIsAChangeFromVersion07() {
        Command[] commands = {set(3, ReplicaCount.Symbolic.ONE), set(3, ReplicaCount.Symbolic.ALL)};

        assertThat(bucketAfter(V0_6, commands).quorumChange()).isEqualTo(QuorumChange.NONE);
        assertThat(bucketAfter(V0_7, commands).quorumChange().isInProgress()).isTrue();
    }

    @Test
    void changeOfNOrOfTheRingCancelsAnEmptinessCheck() {
        Command newEpoch = new Command.NewGeneration(Epoch.FIRST.next());

        assertThat(bucketAfter(V0_5, setN(5), BEGIN, setN(5), CLEAR).earlierN().values()).isEmpty();
        assertThat(bucketAfter(V0_5, setN(5), BEGIN, setN(3), setN(5), CLEAR).earlierN().values())
                .containsExactly(3);
        assertThat(bucketAfter(V0_5, setN(5), BEGIN, newEpoch, CLEAR).earlierN().values())
                .containsExactly(3);
    }

    @Test
    void concurrentProofsShareTheFirstIdFromVersion07() {
        Command other = new Command.BeginQuorumCheck("b", 9);
        Command upgrade = new Command.Upgrade(V0_7, Epoch.FIRST);

        assertThat(bucketAfter(V0_6, setN(5), BEGIN, other, CLEAR).earlierN().values())
                .containsExactly(3);
        assertThat(bucketAfter(V0_6, setN(5), upgrade, BEGIN, other, CLEAR).earlierN().values())
                .isEmpty();
    }

    @Test
    void directoriesAreRecordedFromVersion07() {
        assertTakesEffectFrom(V0_7, new Command.SetDirectory(id(2), 1, 0, 9));
    }

    @Test
    void damageIsRecordedFromVersion08() {
        assertTakesEffectFrom(
                V0_8,
                new Command.Damaged(
                        id(1), Set.of(PartitionId.of(0)), Command.Damaged.SingleCopies.SOME));
    }

    private static void assertTakesEffectFrom(ClusterVersion version, Command command) {
        ClusterMetadata older =
                at(requireNonNull(new TreeSet<>(List.of(ClusterVersion.values())).lower(version)));

        assertThat(after(older, command)).isEqualTo(older);
        assertThat(after(at(version), command)).isNotEqualTo(at(version));
    }

    @Test
    void ringChangeContinuesWithoutAMemberFromVersion09() {
        RingChange removal = new RingChange.Remove(id(7), false);
        ClusterMetadata old =
                after(bootstrapped(12, 16).upgradedTo(V0_8), new Command.Begin(removal, null));
        ClusterMetadata raised = old.upgradedTo(V0_9);
        Ring ring = old.membership().ring();
        Set<NodeId> absent =
                ring.members().stream()
                        .map(Member::id)
                        .collect(Collectors.toCollection(TreeSet::new));
        absent.removeAll(
                MissedChanges.primariesOfMovedPartitions(ring, removal.appliedTo(ring), 3));
        Command command = new Command.ContinueWithout(removal, absent);

        assertThat(after(old, command)).isEqualTo(old);
        assertThat(after(raised, command)).isNotEqualTo(raised);
    }
}
