package coterie.cli.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OmissionsTest {

    @Test
    void entriesAreSavedWhenTheLimitIsReached(@TempDir Path directory) throws IOException {
        Omissions omissions = new Omissions(directory);

        for (int i = 0; i <= Omissions.MAX_ENTRIES_IN_MEMORY; i++) {
            omissions.add(Omissions.Kind.UNCONFIRMED_KEY, i);
        }

        assertThat(Files.readAllLines(directory.resolve("omitted.txt")))
                .hasSize(Omissions.MAX_ENTRIES_IN_MEMORY);
        assertThat(omissions.report()).isTrue();
    }
}
