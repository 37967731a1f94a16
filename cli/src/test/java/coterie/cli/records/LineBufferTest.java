package coterie.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LineBufferTest {

    @TempDir private Path directory;

    @Test
    void allFilesAreWrittenWhenTheBufferIsFull() throws IOException {
        LineBuffer lines = new LineBuffer(file -> file);
        byte[] half = new byte[LineBuffer.MAX_BUFFERED_BYTES / 2];

        lines.add(directory.resolve("a"), half);
        assertThat(directory).isEmptyDirectory();
        lines.add(directory.resolve("b"), half);
        lines.add(directory.resolve("b"), half);

        assertThat(directory.resolve("a")).hasSize(half.length + 1);
        assertThat(directory.resolve("b")).hasSize(half.length + 1);
    }

    @Test
    void aFullDiskIsReportedWithTheNameOfTheFile() throws IOException {
        LineBuffer lines =
                new LineBuffer(file ->
                        new FilterOutputStream(file) {
                            @Override
                            public void write(byte[] bytes, int offset, int length)
                                    throws IOException {
                                throw new IOException("No space left on device");
                            }
                        });
        Path file = directory.resolve("a");
        lines.add(file, new byte[1]);

        assertThatThrownBy(lines::flush)
                .hasMessage("cannot write to " + file + ": No space left on device");
    }
}
