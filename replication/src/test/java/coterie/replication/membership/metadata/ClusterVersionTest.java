package coterie.replication.membership.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.BucketProperties;
import coterie.ring.Epoch;
import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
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
    void commandsRaiseTheClusterVersionAndEachVersionUsesItsReleasedFormat()
            throws MalformedException {
        ClusterMetadata version02 = apply(INITIAL, new Command.SetStrongCopies(3));
        ClusterMetadata version03 =
                apply(
                        version02,
                        new Command.SetLease(LeaseMetadata.DEFAULT.durationNanos(), Epoch.FIRST));
        ClusterMetadata version04 =
                apply(version03, new Command.Upgrade(ClusterVersion.V0_4, Epoch.FIRST));
        ClusterMetadata version05 =
                apply(version04, new Command.Upgrade(ClusterVersion.V0_5, Epoch.FIRST));
        ClusterMetadata version06 =
                apply(version05, new Command.Upgrade(ClusterVersion.V0_6, Epoch.FIRST));
        ClusterMetadata version07 =
                apply(version06, new Command.Upgrade(ClusterVersion.V0_7, Epoch.FIRST));
        ClusterMetadata version08 =
                apply(version07, new Command.Upgrade(ClusterVersion.V0_8, Epoch.FIRST));
        ClusterMetadata version09 =
                apply(version08, new Command.Upgrade(ClusterVersion.V0_9, Epoch.FIRST));

        ClusterMetadata version010 =
                apply(version09, new Command.Upgrade(ClusterVersion.V0_10, Epoch.FIRST));
        List<ClusterMetadata> states =
                List.of(
                        INITIAL,
                        version02,
                        version03,
                        version04,
                        version05,
                        version06,
                        version07,
                        version08,
                        version09,
                        version010);
        assertThat(states).map(ClusterMetadata::version).containsExactly(ClusterVersion.values());
        assertThat(states)
                .map(MetadataCodec::formatOf)
                .containsExactly(1, 3, 5, 6, 7, 8, 9, 10, 11, 12);
    }

    @Test
    void withoutBucketsFormat7AddsOnlyTheFencingFloor() {
        byte[] bytes = MetadataCodec.encode(INITIAL.upgradedTo(ClusterVersion.V0_4));
        bytes[0] = 7;
        // The floor precedes the number of credentials and the lease.
        int tail = 1 + 2 * Long.BYTES;
        int floorAt = bytes.length - tail;
        ByteBuffer expected =
                ByteBuffer.allocate(bytes.length + 1)
                        .put(bytes, 0, floorAt)
                        .put((byte) 9)
                        .put(bytes, floorAt, tail);

        assertThat(MetadataCodec.encode(INITIAL.apply(new Command.RaiseFencingFloor(9)).state()))
                .isEqualTo(expected.array());
    }

    @Test
    void clusterVersionNeverDecreases() throws MalformedException {
        ClusterMetadata latest = INITIAL.upgradedTo(ClusterVersion.LATEST);
        for (Command command :
                List.of(
                        new Command.Upgrade(ClusterVersion.V0_3, Epoch.FIRST),
                        new Command.SetLease(2_000_000_000L, Epoch.FIRST),
                        new Command.SetBucket("b", BucketProperties.DEFAULT.withTtl(60_000)))) {
            assertThat(apply(latest, command).version()).isEqualTo(ClusterVersion.LATEST);
        }
    }

    @Test
    void upgradeForAnotherEpochHasNoEffect() throws MalformedException {
        assertThat(apply(INITIAL, new Command.Upgrade(ClusterVersion.V0_4, Epoch.FIRST.next())))
                .isEqualTo(INITIAL);
    }
}
