package coterie.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.bucket.BucketProperties;
import coterie.ring.Epoch;
import coterie.storage.binary.MalformedException;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterVersionTest {

    private static final ClusterMetadata INITIAL = MetadataFormat5Test.FIVE_MEMBERS;

    private static ClusterMetadata apply(ClusterMetadata state, Command command)
            throws MalformedException {
        ClusterMetadata next =
                state.apply(MetadataCodec.decodeCommand(MetadataCodec.encode(command))).state();
        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(next))).isEqualTo(next);
        return next;
    }

    @Test
    void clusterVersionNeverDecreases() throws MalformedException {
        ClusterMetadata latest = INITIAL.upgradedTo(ClusterVersion.LATEST);
        for (Command command :
                List.of(
                        new Command.Upgrade(ClusterVersion.PREVIOUS, Epoch.FIRST),
                        new Command.SetLease(2_000_000_000L, Epoch.FIRST),
                        new Command.SetBucket("b", BucketProperties.DEFAULT.withTtl(60_000)))) {
            assertThat(apply(latest, command).version()).isEqualTo(ClusterVersion.LATEST);
        }
    }

    @Test
    void upgradeForAnotherEpochHasNoEffect() throws MalformedException {
        assertThat(apply(INITIAL, new Command.Upgrade(ClusterVersion.LATEST, Epoch.FIRST.next())))
                .isEqualTo(INITIAL);
    }
}
