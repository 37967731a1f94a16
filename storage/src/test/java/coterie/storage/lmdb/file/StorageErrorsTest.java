package coterie.storage.lmdb.file;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.junit.jupiter.api.Test;

final class StorageErrorsTest {

    private static final Path FULL = Path.of("/dev/full");

    /** In every locale, /dev/full gives the same error message as a full disk. */
    @Test
    void fullDiskIsRecognizedBySystemErrorMessage() {
        assumeTrue(Files.exists(FULL), "this system has no /dev/full");
        IOException error =
                catchThrowableOfType(IOException.class, StorageErrorsTest::writeToFullDisk);
        assertThat(error).isNotNull();
        assertThat(StorageErrors.isNoSpace(error)).isTrue();
        assertThat(StorageErrors.isNoSpace(new NoSuchFileException("/full"))).isFalse();
        assertThat(StorageErrors.isNoSpace(new IOException("Input/output error"))).isFalse();
    }

    private static void writeToFullDisk() throws IOException {
        try (OutputStream out = Files.newOutputStream(FULL, StandardOpenOption.WRITE)) {
            out.write(1);
        }
    }
}
