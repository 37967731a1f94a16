package coterie.server.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.replication.rollback.ProcessRun;
import coterie.replication.rollback.PurgeClock;
import coterie.replication.rollback.PurgeHistory;
import coterie.replication.rollback.RollbackInputs;
import coterie.replication.rollback.RunHistory;
import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.server.migration.LegacyPurgeTimes;
import coterie.storage.lmdb.LockedDirectory;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows a directory's files and its settings to the inputs of the rollback check. */
class RefusedDirectoryTest {

    private static final RunHistory HISTORY =
            RunHistory.NONE
                    .withCurrentAt(0xabc)
                    .withPurges(new PurgeHistory(PurgeClock.NONE, 7, false, null));

    @TempDir private Path path;
    private LockedDirectory directory;
    private NodeIdentity identity;

    @BeforeEach
    void createDirectory() throws IOException {
        identity =
                NodeIdentity.from(
                        new SettingSources()
                                .flag(Setting.ID, "n1")
                                .flag(Setting.DATA, path.toString())
                                .flag(Setting.PEER, "127.0.0.1:7101")
                                .flag(Setting.ACCEPT_OLD_COPY, "0000000000000abc"));
        try (LockedDirectory empty = LockedDirectory.acquire(path)) {
            empty.writeLabel(new ClusterId("0123456789abcdef"), new NodeId("n1"), 1, 2);
        }
        directory = LockedDirectory.acquire(path);
        directory.runHistoryFile().write(HISTORY.encode());
    }

    @AfterEach
    void unlock() throws IOException {
        directory.close();
    }

    private RollbackInputs start() throws StartException {
        RefusedDirectory.convertLegacyRefusal(identity, directory);
        RefusedDirectory.rejectIfMarked(directory);
        return new RunHistoryFile(
                        directory.runHistoryFile(),
                        new RunHistoryFile.Start(
                                1, 1, directory.directoryId(), false, identity.acceptedCopyId()),
                        LegacyPurgeTimes.read(new DurableFile(path, "coterie.collected")),
                        Runnable::run)
                .rollbackInputs();
    }

    @Test
    void watermarkAndAcceptanceReachTheCheckAndNoPurgeIsAssumed() throws StartException {
        RollbackInputs inputs = start();

        assertThat(inputs.history()).isEqualTo(HISTORY);
        assertThat(inputs.acceptedCopyId()).isEqualTo(HISTORY.copyId());
        assertThat(inputs.guessedPurgeMillis()).isZero();
    }

    @Test
    void refusalByRelease080IsCheckedAgainAndItsRecordOfPurgesIsAGuess() throws Exception {
        directory.removalFile().write(new byte[] {2});
        writeLegacyPurge();

        RollbackInputs inputs = start();

        assertThat(directory.removalFile().path()).doesNotExist();
        assertThat(inputs.history()).isEqualTo(HISTORY.withPurges(HISTORY.purges().withRefusal()));
        assertThat(inputs.guessedPurgeMillis()).isEqualTo(5_000);
    }

    /** An older release assumed a purge just before it recorded a directory's first run. */
    @ParameterizedTest
    @CsvSource({"8999, 5000", "9000, 7", "0, 7"})
    void purgeOfAnOlderReleaseCountsOnlyIfItFollowedTheFirstStart(long firstStart, long watermark)
            throws Exception {
        List<ProcessRun> runs =
                List.of(new ProcessRun(1, 0, 0, firstStart), new ProcessRun(2, 0, 0, 9_500));
        directory
                .runHistoryFile()
                .write(new RunHistory(runs, new TreeMap<>(), 0, 0, 1, HISTORY.purges()).encode());
        writeLegacyPurge();

        assertThat(start().history().purges().watermarkMillis()).isEqualTo(watermark);
    }

    private void writeLegacyPurge() throws IOException {
        new DurableFile(path, "coterie.collected")
                .write(ByteBuffer.allocate(16).putLong(9_000).putLong(5_000).array());
    }

    @Test
    void replacedDirectoryStillNeedsToBeReadmitted() throws IOException {
        directory.removalFile().write(RefusedDirectory.replacedMarker());

        assertThatThrownBy(this::start).hasMessageContaining("--readmit");
    }
}
