package coterie.storage.lmdb.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableFileTest {

    @TempDir private Path directory;

    private Path path() {
        return directory.resolve("file");
    }

    private DurableFile file() {
        return new DurableFile(directory, "file");
    }

    private static void assertContents(DurableFile file, byte... bytes) throws IOException {
        assertThat(file.read())
                .isInstanceOfSatisfying(
                        DurableFile.Intact.class,
                        intact -> assertThat(intact.bytes()).isEqualTo(bytes));
    }

    @Test
    void readReturnsLastWrite() throws IOException {
        assertThat(file().read()).isEqualTo(new DurableFile.Absent());
        file().write(new byte[] {1, 2, 3});
        file().write(new byte[] {4});
        assertContents(file(), (byte) 4);
        file().write(new byte[0]);
        assertContents(file());
    }

    @Test
    void interruptedWriteLeavesPreviousContents() throws IOException {
        file().write(new byte[] {1, 2, 3});
        Files.write(directory.resolve("file.tmp"), new byte[] {9});
        assertContents(file(), (byte) 1, (byte) 2, (byte) 3);
        file().write(new byte[] {5});
        assertContents(file(), (byte) 5);
    }

    @Test
    void readDetectsAnyCorruptByte() throws IOException {
        file().write(new byte[] {1, 2, 3});
        byte[] intact = Files.readAllBytes(path());
        for (int i = 0; i < intact.length; i++) {
            byte[] corrupted = intact.clone();
            corrupted[i] ^= 0x10;
            Files.write(path(), corrupted);
            assertThat(file().read()).isEqualTo(new DurableFile.Corrupt());
        }
        Files.write(path(), new byte[] {1, 2});
        assertThat(file().read()).isEqualTo(new DurableFile.Corrupt());
    }
}
