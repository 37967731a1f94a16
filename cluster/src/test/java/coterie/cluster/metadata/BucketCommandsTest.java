package coterie.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Name;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.QuorumChange;
import coterie.cluster.bucket.ReplicaCount;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/** Patches of bucket properties, and the conditions for clearing an earlier n. */
class BucketCommandsTest {

    private static final Command BEGIN = new Command.BeginQuorumCheck("b", 7);
    private static final Command CLEAR = new Command.EndQuorumChange("b", 7, Epoch.FIRST);

    /** Passes every command and state through the codec. */
    private static BucketProperties after(Command... commands) throws MalformedException {
        ClusterMetadata state =
                ClusterMetadata.initial(Ring.initial(List.of(Member.of(new NodeId("n1"))), 8))
                        .apply(new Command.SetStrongCopies(3))
                        .state();
        for (Command command : commands) {
            assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(command)))
                    .isEqualTo(command);
            state = state.apply(command).state();
            assertThat(MetadataCodec.decodeState(MetadataCodec.encode(state))).isEqualTo(state);
        }
        return state.bucket("b");
    }

    @Test
    void anAcceptedLossInvalidatesFeedCursors() throws MalformedException {
        Command disk = new Command.SetDisk(new NodeId("n1"), 1);
        assertThat(after(setN(3), disk, new Command.AcceptLoss(Epoch.FIRST)).feedId())
                .isNotIn(0L, after(setN(3), disk).feedId());
    }

    @Test
    void anAcceptedLossSkipsFencingTokens() {
        NodeId node = new NodeId("n1");
        ClusterMetadata state =
                ClusterMetadata.initial(Ring.initial(List.of(Member.of(node)), 8))
                        .apply(new Command.SetDisk(node, 1))
                        .state();
        Command accept = new Command.AcceptLoss(Epoch.FIRST);

        assertThat(state.apply(accept).state().strong().fencingFloor())
                .isGreaterThan(Integer.MAX_VALUE);
    }

    private static Command.SetBucket setN(int n) {
        return new Command.SetBucket(
                "b",
                new BucketProperties(
                                n,
                                ReplicaCount.Symbolic.ONE,
                                ReplicaCount.Symbolic.ALL,
                                Quorum.Kind.STRICT,
                                BucketProperties.Conflict.LAST_WRITE_WINS)
                        .withTtl(1_000)
                        .withFeed(3_600_000, 1)
                        .withOverwrite(true));
    }

    private static EnumSet<Name> someNames(RandomGenerator random) {
        EnumSet<Name> names = EnumSet.allOf(Name.class);
        names.removeIf(_ -> random.nextBoolean());
        return names;
    }

    @Test
    void aPatchTakesTheNamedPropertiesAndKeepsTheOthers() {
        Property.forAll(
                300,
                BucketCommandsTest::someNames,
                names -> {
                    Command.SetBucket defaults =
                            new Command.SetBucket("b", BucketProperties.DEFAULT);
                    Set<Name> others = EnumSet.complementOf(names);
                    Command patch = new Command.PatchBucket(names, setN(5));

                    // Two steps can pass through a w that one step never has.
                    BucketProperties whole = after(setN(5));
                    BucketProperties patched =
                            after(patch, new Command.PatchBucket(others, setN(5)));
                    assertThat(patched.withQuorumChange(whole.quorumChange())).isEqualTo(whole);
                    assertThat(patched.quorumChange().earlierW()).containsKey(3);
                    assertThat(after(patch, new Command.PatchBucket(others, defaults)))
                            .isEqualTo(after(patch));
                });
    }

    @Test
    void aChangeOfNOrOfTheRingCancelsAnEmptinessCheck() throws MalformedException {
        assertThat(after(setN(5), BEGIN, setN(5), CLEAR).earlierN().values()).isEmpty();
        assertThat(after(setN(5), BEGIN, setN(3), setN(5), CLEAR).earlierN().values())
                .containsExactly(3);
        Command newEpoch = new Command.NewGeneration(Epoch.FIRST.next());
        assertThat(after(setN(5), BEGIN, newEpoch, CLEAR).earlierN().values()).containsExactly(3);
    }

    private static Command setW(ReplicaCount w) {
        return new Command.SetBucket(
                "b",
                new BucketProperties(
                        3, w, w, Quorum.Kind.SLOPPY, BucketProperties.Conflict.SIBLINGS));
    }

    @Test
    void aRaisedWIsAChange() throws MalformedException {
        Command one = setW(ReplicaCount.Symbolic.ONE);
        Command all = setW(ReplicaCount.Symbolic.ALL);

        assertThat(after(all, one).quorumChange()).isEqualTo(QuorumChange.NONE);
        assertThat(
                        after(one, setW(ReplicaCount.Symbolic.QUORUM), BEGIN, all, CLEAR)
                                .quorumChange()
                                .earlierW())
                .isEqualTo(Map.of(3, ReplicaCount.Symbolic.ONE));
    }

    @Test
    void concurrentProofsShareTheFirstId() throws MalformedException {
        Command other = new Command.BeginQuorumCheck("b", 9);

        assertThat(after(setN(5), BEGIN, other, CLEAR).earlierN().values()).isEmpty();
    }

    @Test
    void aRemovedBucketLosesItsEntryWhenItsChangeEnds() throws MalformedException {
        Command remove = new Command.RemoveBucket("b", false);

        assertThat(after(setN(5), remove).earlierN().values()).containsExactly(5);
        assertThat(after(setN(5), remove, BEGIN, CLEAR)).isSameAs(BucketProperties.DEFAULT);
        assertThat(after(setN(5), remove, setN(3), BEGIN, CLEAR).overwrite()).isTrue();
    }

    @Test
    void restoringOlderDataReopensTheChangesSinceThen() {
        ClusterMetadata unset =
                ClusterMetadata.initial(Ring.initial(List.of(Member.of(new NodeId("n1"))), 8));
        ClusterMetadata one =
                unset.apply(new Command.SetBucket("b", setN(1).properties(), true)).state();
        ClusterMetadata five =
                unset.apply(new Command.SetBucket("b", setN(5).properties(), true)).state();

        assertThat(five.coveringDataOf(five)).isEqualTo(five);
        assertThat(five.coveringDataOf(one).coveringDataOf(unset).bucket("b").earlierN().values())
                .containsExactly(1, 3);
        assertThat(unset.coveringDataOf(one).bucket("b").quorumChange().removesBucket()).isTrue();
    }
}
