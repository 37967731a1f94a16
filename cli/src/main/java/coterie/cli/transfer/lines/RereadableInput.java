package coterie.cli.transfer.lines;

import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** A copy of a pipe's bytes. Short input stays in memory, so it needs no writable directory. */
public final class RereadableInput implements Closeable {

    private static final int MAX_MEMORY_BYTES = 1 << 20;

    private final Path directory;
    private byte[] start = new byte[0];
    private @Nullable ScratchFile file;

    public RereadableInput(Path directory) {
        this.directory = directory;
    }

    public void copy(InputStream in) throws IOException {
        start = in.readNBytes(MAX_MEMORY_BYTES);
        if (start.length == MAX_MEMORY_BYTES) {
            file = new ScratchFile(directory);
            for (byte[] part = start; part.length > 0; part = in.readNBytes(MAX_MEMORY_BYTES)) {
                file.append(ByteBuffer.wrap(part));
            }
        }
    }

    /** Reads from the start. Closing the stream deletes the copy. */
    public InputStream read() throws IOException {
        return file == null ? new ByteArrayInputStream(start) : file.read();
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
