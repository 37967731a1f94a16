package coterie.cluster.migration;

import static coterie.cluster.metadata.MetadataExamples.COMMANDS;
import static coterie.cluster.metadata.MetadataExamples.LAST_WRITE_WINS;
import static coterie.cluster.metadata.MetadataExamples.id;
import static coterie.cluster.migration.OldMetadata.after;
import static coterie.cluster.migration.OldMetadata.bootstrapped;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.LeaseMetadata;
import coterie.cluster.metadata.MetadataCodec;
import coterie.ring.ClusterId;
import coterie.ring.Epoch;
import coterie.ring.RingChange;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Pins the formats in which releases before 0.10.0 stored the cluster metadata. */
class OldFormatsTest {

    @Test
    void commandsRaiseTheClusterVersionAndEachVersionUsesItsReleasedFormat() {
        List<ClusterMetadata> states = new ArrayList<>(List.of(bootstrapped(5, 16)));
        states.add(after(states.getLast(), new Command.SetStrongCopies(3)));
        states.add(
                after(
                        states.getLast(),
                        new Command.SetLease(LeaseMetadata.DEFAULT.durationNanos(), Epoch.FIRST)));
        for (ClusterVersion version : ClusterVersion.values()) {
            if (version.isAtLeast(ClusterVersion.V0_4)) {
                states.add(after(states.getLast(), new Command.Upgrade(version, Epoch.FIRST)));
            }
        }

        assertThat(states).map(ClusterMetadata::version).containsExactly(ClusterVersion.values());
        assertThat(states)
                .map(OldFormatsTest::formatOf)
                .containsExactly(1, 3, 5, 6, 7, 8, 9, 10, 11, 12, 13);
    }

    private static int formatOf(ClusterMetadata state) {
        return StoredMetadata.encode(state)[0];
    }

    @Test
    void formatStaysRaisedAfterAMultiMemberChangeCompletes() {
        RingChange one = new RingChange.Remove(id(4), false);
        RingChange two = RingChange.of(List.of(one, new RingChange.Remove(id(5), false)));
        ClusterMetadata state = after(bootstrapped(5, 16), new Command.Begin(two, null));
        while (state.membership().pendingChange() != null) {
            state = after(state, new Command.Advance(state.membership().epoch()));
        }

        assertThat(formatOf(state)).isEqualTo(5);
        assertThat(formatOf(after(bootstrapped(5, 16), new Command.Begin(one, null)))).isEqualTo(1);
    }

    @Test
    void bucketTimeToLiveRaisesTheFormat() {
        BucketProperties expiring =
                BucketProperties.DEFAULT.withTtl(BucketProperties.MAX_TTL_MILLIS);

        assertThat(formatOf(after(bootstrapped(1, 2), new Command.SetBucket("b", expiring, true))))
                .isEqualTo(5);
    }

    @Test
    void format9EndsWithTheDirectories() {
        ClusterMetadata state =
                after(
                        bootstrapped(2, 8).upgradedTo(ClusterVersion.V0_7),
                        new Command.SetDirectory(id(2), 1, 0, 9),
                        new Command.SetDirectory(id(2), -2, 1, 9));

        assertThat(HexFormat.of().formatHex(StoredMetadata.encode(state)))
                .endsWith(
                        "01026e32"
                                + "fffffffffffffffe"
                                + "0000000000000009"
                                + "010000000000000001");
    }

    @ParameterizedTest
    @EnumSource(to = "V0_9")
    void everyStateRoundTripsThroughTheCodec(ClusterVersion version) {
        // No format stores version 0.2 without the feature that has raised the cluster to it.
        ClusterMetadata initial =
                version == ClusterVersion.V0_1
                        ? bootstrapped(3, 8)
                        : after(bootstrapped(3, 8), new Command.SetStrongCopies(3))
                                .upgradedTo(version);

        Property.forAll(
                100,
                Gen.lists(COMMANDS, 0, 30),
                commands -> after(initial, commands.toArray(Command[]::new)));
    }

    @Test
    void withoutBucketsFormat7AddsOnlyTheFencingFloor() {
        ClusterMetadata initial = bootstrapped(5, 16);
        byte[] bytes = StoredMetadata.encode(initial.upgradedTo(ClusterVersion.V0_4));
        bytes[0] = 7;
        // The floor precedes the number of credentials and the lease.
        int tail = 1 + 2 * Long.BYTES;
        int floorAt = bytes.length - tail;
        ByteBuffer expected =
                ByteBuffer.allocate(bytes.length + 1)
                        .put(bytes, 0, floorAt)
                        .put((byte) 9)
                        .put(bytes, floorAt, tail);

        assertThat(StoredMetadata.encode(after(initial, new Command.RaiseFencingFloor(9))))
                .isEqualTo(expected.array());
    }

    @Test
    void stateAndCommandEncodingsAreStable() {
        ClusterMetadata state =
                after(bootstrapped(1, 2), new Command.SetBucket("b", LAST_WRITE_WINS));
        String member = "02" + "6e31" + "07" + "64656661756c74" + "01";
        String ring = "01" + "01" + member + "02" + "00" + "00";
        String peer = "0e" + "3132372e302e302e313a37313031";
        String http = "0a" + "5b3a3a315d3a38313031";
        assertThat(HexFormat.of().formatHex(StoredMetadata.encode(state)))
                .isEqualTo(
                        "01" + "01" + ring + "00" + "00" + "00" + "01" + "026e31" + peer + http
                                + "01" + "0162" + "05" + "01" + "82" + "00" + "01");
        assertThat(
                        HexFormat.of()
                                .formatHex(MetadataCodec.encode(new Command.Advance(new Epoch(7)))))
                .isEqualTo("01" + "02" + "07");
        Command zone = new Command.SetMember(id(1), null, "b");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(zone)))
                .isEqualTo("01" + "08" + "026e31" + "00" + "01" + "0162");
    }

    /** Releases without cluster ids can read the metadata until an id is set. */
    @Test
    void clusterIdIsSetOnceAndRaisesTheFormat() {
        ClusterMetadata initialState = bootstrapped(1, 2);
        Command first = new Command.Identify(new ClusterId("00000000deadbeef"));
        ClusterMetadata withId = after(initialState, first);

        assertThat(withId.id()).isEqualTo(new ClusterId("00000000deadbeef"));
        assertThat(after(withId, new Command.Identify(new ClusterId("00000000000000aa"))))
                .isEqualTo(withId);
        String hex = HexFormat.of().formatHex(StoredMetadata.encode(initialState));
        assertThat(HexFormat.of().formatHex(StoredMetadata.encode(withId)))
                .isEqualTo("02" + hex.substring(2) + "10" + "30303030303030306465616462656566");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(first)))
                .isEqualTo("01" + "09" + "10" + "30303030303030306465616462656566");
    }

    /** Releases without disk registration can read the metadata until a disk is registered. */
    @Test
    void registeringADiskRaisesTheFormat() {
        ClusterMetadata initialState = bootstrapped(1, 2);
        Command first = new Command.SetDisk(id(1), 0xdead);
        ClusterMetadata withDisk = after(initialState, first);
        ClusterMetadata replaced = after(withDisk, new Command.SetDisk(id(1), -1));

        String hex = HexFormat.of().formatHex(StoredMetadata.encode(initialState)).substring(2);
        assertThat(HexFormat.of().formatHex(StoredMetadata.encode(withDisk)))
                .isEqualTo("03" + hex + "00" + "030001" + "026e31" + "000000000000dead" + "0000");
        assertThat(HexFormat.of().formatHex(StoredMetadata.encode(replaced)))
                .isEqualTo(
                        "0302"
                                + hex.substring(2)
                                + "00"
                                + "030001"
                                + "026e31"
                                + "f".repeat(16)
                                + "0200");
        assertThat(HexFormat.of().formatHex(MetadataCodec.encode(first)))
                .isEqualTo("01" + "0a" + "026e31" + "000000000000dead");
        Command identify = new Command.Identify(new ClusterId("00000000deadbeef"));
        assertThat(HexFormat.of().formatHex(StoredMetadata.encode(after(withDisk, identify))))
                .isEqualTo(
                        "03"
                                + hex
                                + "10"
                                + "30303030303030306465616462656566"
                                + "030001"
                                + "026e31"
                                + "000000000000dead"
                                + "0000");
    }

    @Test
    void corruptStateEitherDecodesOrThrowsMalformedException() {
        ClusterMetadata state = after(bootstrapped(3, 8), new Command.SetDisk(id(3), 5));
        byte[] valid = StoredMetadata.encode(state);
        Property.forAll(
                2_000,
                Gen.ints(0, valid.length * 256 - 1),
                example -> {
                    byte[] bytes = valid.clone();
                    bytes[example / 256] = example.byteValue();
                    try {
                        StoredMetadata.decode(bytes);
                    } catch (MalformedException expected) {
                        assertThat(expected).hasMessageMatching("(?s).+");
                    }
                });
        for (int length = 0; length < valid.length; length++) {
            byte[] truncated = Arrays.copyOf(valid, length);
            assertThatExceptionOfType(MalformedException.class)
                    .isThrownBy(() -> StoredMetadata.decode(truncated));
        }
    }
}
