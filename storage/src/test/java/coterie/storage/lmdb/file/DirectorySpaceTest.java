package coterie.storage.lmdb.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.Deflater;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DirectorySpaceTest {

    private static final int BYTES = (2 << 20) + 5;

    @TempDir Path directory;

    private Path file() {
        return directory.resolve(DirectorySpace.FILE_NAME);
    }

    @Test
    void reserveFileIsIncompressible() throws IOException {
        new DirectorySpace(directory, BYTES).rebuildReserve();
        assertThat(file()).hasSize(BYTES);
        try (Deflater deflater = new Deflater(Deflater.BEST_COMPRESSION)) {
            deflater.setInput(Files.readAllBytes(file()));
            deflater.finish();
            assertThat(deflater.deflate(new byte[2 * BYTES])).isGreaterThanOrEqualTo(BYTES);
        }
        assertThat(new DirectorySpace(directory, BYTES).hasReserve()).isTrue();
    }

    @Test
    void zeroFilledReserveFileIsDeleted() throws IOException {
        Files.write(file(), new byte[BYTES]);
        assertThat(new DirectorySpace(directory, BYTES).hasReserve()).isFalse();
        assertThat(file()).doesNotExist();
    }
}
