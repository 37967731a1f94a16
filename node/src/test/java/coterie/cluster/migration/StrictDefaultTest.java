package coterie.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum.Kind;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.testkit.TestRings;
import coterie.ring.Epoch;
import coterie.storage.binary.MalformedException;
import java.util.EnumSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** How the metadata log changes the quorums of buckets when it migrates from version 0.9. */
class StrictDefaultTest {
    private static final Command UPGRADE = new Command.Upgrade(ClusterVersion.LATEST, Epoch.FIRST);
    private static final Command DRAINED = new Command.HintsDrained(Epoch.FIRST);
    private static final Command SET_TTL =
            new Command.PatchBucket(
                    EnumSet.of(BucketProperties.Name.TTL),
                    new Command.SetBucket("b", BucketProperties.DEFAULT.withTtl(1_000)));

    /** Passes every command and state through the codec. */
    private static ClusterMetadata after(Command... commands) throws MalformedException {
        ClusterMetadata state =
                StoredMetadata.atBootstrap(ClusterMetadata.initial(TestRings.ringOf(3, 4)))
                        .upgradedTo(ClusterVersion.V0_9);
        for (Command command : commands) {
            assertThat(MetadataCodec.decodeCommand(MetadataCodec.encode(command)))
                    .isEqualTo(command);
            state = StoredMetadata.apply(state, command).state();
            assertThat(StoredMetadata.decode(StoredMetadata.encode(state))).isEqualTo(state);
        }
        return state;
    }

    @ParameterizedTest
    @CsvSource({
        "3, 2, 2, SLOPPY, STRICT",
        "3, 1, 3, SLOPPY, STRICT",
        "1, 1, 1, SLOPPY, STRICT",
        "3, 1, 2, SLOPPY, SLOPPY",
        "4, 2, 2, SLOPPY, SLOPPY",
        "3, 2, 2, LOCAL, LOCAL",
        "3, 1, 1, STRICT, STRICT"
    })
    void onlyTheQuorumOfASloppyBucketWithOverlapChanges(
            int n, int r, int w, Kind before, Kind expected) throws MalformedException {
        Command set =
                new Command.SetBucket(
                        "b",
                        new BucketProperties(
                                        n,
                                        new ReplicaCount.Exactly(r),
                                        new ReplicaCount.Exactly(w),
                                        before,
                                        BucketProperties.Conflict.LAST_WRITE_WINS)
                                .withFeed(3_600_000, 7));
        BucketProperties old = after(set).bucket("b");

        assertThat(after(set, UPGRADE).bucket("b")).isEqualTo(old);
        assertThat(after(set, UPGRADE).bucketInEffect("b")).isEqualTo(old.withKind(expected));
        assertThat(after(set, UPGRADE, DRAINED).bucket("b")).isEqualTo(old.withKind(expected));
    }

    @Test
    void commandsOfAnOlderVersionStartFromTheSloppyDefault() throws MalformedException {
        assertThat(after(SET_TTL).bucket("b").kind()).isEqualTo(Kind.SLOPPY);
        assertThat(after(SET_TTL, new Command.RemoveBucket("b", false)).buckets()).isEmpty();
        assertThat(after(UPGRADE, DRAINED, SET_TTL).bucket("b").kind()).isEqualTo(Kind.STRICT);
        assertThat(after(SET_TTL, UPGRADE, DRAINED, new Command.RemoveBucket("b", false)).buckets())
                .isEmpty();
    }

    @Test
    void sloppyQuorumThatIsChosenAfterwardsSurvivesRepeatedCommands() throws MalformedException {
        Command choose = new Command.SetBucket("b", BucketProperties.DEFAULT.withKind(Kind.SLOPPY));

        ClusterMetadata state = after(UPGRADE, DRAINED, choose, UPGRADE, DRAINED);

        assertThat(state.bucket("b").kind()).isEqualTo(Kind.SLOPPY);
        assertThat(state.isUpgradeFinal()).isTrue();
    }

    @Test
    void drainCountsOnlyAfterTheUpgradeAndInItsEpoch() throws MalformedException {
        assertThat(after(DRAINED).defaults().kind()).isEqualTo(Kind.SLOPPY);
        assertThat(after(UPGRADE, new Command.BeginEpoch(), DRAINED).isUpgradeFinal()).isFalse();
    }
}
