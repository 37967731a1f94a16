package coterie.server.backup;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.http.admin.BackupSource.RestoreConstraints;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RestoreTest {

    /** Verified at 50, and taken at 100 by its wall clock, which is 1,000 in purge time. */
    private static final BackupFile.Manifest BACKUP =
            new BackupFile.Manifest(1, "id", "n1", 1, 2, "ring", 100, 50, "", 0, true, 1_000);

    @ParameterizedTest(name = "{0}")
    @CsvSource(
            textBlock =
                    """
                    nothing was purged,                      0,   0,    0, false
                    only an older release's guess is late, 200, 200,    0, false
                    the backup has the purged tombstones,  200,  99,  999, false
                    it may lack one,                       200, 100, 1000, true
                    """)
    void backupIsOutdatedOnlyByALaterPurge(
            String situation, long purgedAt, long storedUpTo, long watermark, boolean isOutdated) {
        RestoreConstraints member =
                new RestoreConstraints("id", "ring", false, purgedAt, storedUpTo, watermark, 0);

        assertThat(Restore.laterPurge(BACKUP, "n2", member) != null)
                .as(situation)
                .isEqualTo(isOutdated);
    }
}
