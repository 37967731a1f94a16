package coterie.cluster.membership;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.membership.log.MetadataStateMachine;
import coterie.consensus.Bytes;
import coterie.consensus.LogSlot;
import java.io.IOException;
import java.io.InputStream;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.zip.CRC32;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that stored metadata logs replay to exactly the metadata that the releases compute. A node
 * replays its log at every start, so a command whose effect changed would alter what the cluster
 * has agreed on.
 *
 * <p>The results were recorded with the classes of 0.9.0 and 0.10.0, and must never be recorded
 * again with a later build. The archives in {@code metadata-logs} are:
 *
 * <ul>
 *   <li>{@code released}: the longest log of each cluster that {@code ReleasedVersionsTest} opens.
 *   <li>{@code stopped}: the same for {@code StoppedClustersTest}.
 *   <li>{@code random}: seeded sequences that start at version 0.1, and mix all commands of 0.9.0
 *       with upgrades. They omit a command if its result would not survive a snapshot, which is the
 *       case for emptiness checks before version 0.5.
 *   <li>{@code strict}: sequences of {@code random} into which 0.10.0 has put its two-step upgrade.
 * </ul>
 *
 * <p>A log is a text in hexadecimal. Its first line is the snapshot, and its last line the final
 * metadata. Each other line is a command, and the CRC-32 of the metadata after it.
 */
@ParameterizedClass
@ValueSource(strings = {"released", "stopped", "random", "strict"})
class ReleasedLogsTest {

    private static final HexFormat HEX = HexFormat.of();

    private final SortedMap<String, List<String>> logs = new TreeMap<>();

    ReleasedLogsTest(String archive) throws IOException {
        InputStream resource = getClass().getResourceAsStream("/metadata-logs/" + archive + ".zip");
        try (ZipInputStream files = new ZipInputStream(Objects.requireNonNull(resource))) {
            for (ZipEntry file = files.getNextEntry(); file != null; file = files.getNextEntry()) {
                logs.put(
                        file.getName(),
                        new String(files.readAllBytes(), US_ASCII).lines().toList());
            }
        }
        assertThat(logs).isNotEmpty();
    }

    @Test
    void logsReplayToTheRecordedMetadata() {
        logs.forEach((name, lines) -> replay(name, lines, /* restoresEachSnapshot= */ false));
    }

    /** Nodes take their snapshots at different slots, and must still agree. */
    @Test
    void replayMayResumeFromASnapshotAtAnySlot() {
        logs.forEach((name, lines) -> replay(name, lines, /* restoresEachSnapshot= */ true));
    }

    private static void replay(String name, List<String> lines, boolean restoresEachSnapshot) {
        MetadataStateMachine machine =
                new MetadataStateMachine(problem -> {
                    throw new AssertionError(name + " has skipped " + problem);
                });
        machine.restore(parse(lines.getFirst()));
        for (int slot = 1; slot < lines.size() - 1; slot++) {
            String line = lines.get(slot);
            int space = line.indexOf(' ');
            machine.apply(new LogSlot(slot), parse(line.substring(0, space)));
            Bytes snapshot = machine.snapshot();
            assertThat(checksumOf(snapshot))
                    .as("the checksum in line %d of %s: %s", slot + 1, name, line)
                    .isEqualTo(line.substring(space + 1));
            if (restoresEachSnapshot) {
                machine.restore(snapshot);
            }
        }
        assertThat(HEX.formatHex(machine.snapshot().toArray())).as(name).isEqualTo(lines.getLast());
    }

    private static Bytes parse(String hex) {
        return Bytes.copyOf(HEX.parseHex(hex));
    }

    private static String checksumOf(Bytes snapshot) {
        CRC32 checksum = new CRC32();
        checksum.update(snapshot.toArray());
        return HEX.toHexDigits((int) checksum.getValue());
    }
}
