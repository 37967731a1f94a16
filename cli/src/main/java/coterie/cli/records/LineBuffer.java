package coterie.cli.records;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import coterie.config.FileProblem;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Appends interleaved lines to any number of files, with bounded memory and one open file at a
 * time.
 */
public final class LineBuffer {

    static final int MAX_BUFFERED_BYTES = 8 << 20;

    /** The memory that a buffered line takes beyond its length. */
    private static final int LINE_OVERHEAD_BYTES = 24;

    private static final int WRITE_BYTES = 16 << 10;

    private final Encoding encoding;
    private final Map<Path, List<byte[]>> buffered = new LinkedHashMap<>();
    private long bufferedBytes;

    /** Wraps a file's stream each time that lines are appended, for example to compress them. */
    public interface Encoding {
        OutputStream wrap(OutputStream file) throws IOException;
    }

    public LineBuffer(Encoding encoding) {
        this.encoding = encoding;
    }

    /** Adds a line, which is given without its line break. */
    public void add(Path file, byte[] line) throws IOException {
        buffered.computeIfAbsent(file, _ -> new ArrayList<>()).add(line);
        bufferedBytes += line.length + LINE_OVERHEAD_BYTES;
        if (bufferedBytes >= MAX_BUFFERED_BYTES) {
            flush();
        }
    }

    public void flush() throws IOException {
        for (Path file : List.copyOf(buffered.keySet())) {
            flush(file);
        }
    }

    public void flush(Path file) throws IOException {
        List<byte[]> lines = buffered.remove(file);
        if (lines == null) {
            return;
        }
        try (OutputStream stream = Files.newOutputStream(file, CREATE, APPEND);
                OutputStream out = new BufferedOutputStream(encoding.wrap(stream), WRITE_BYTES)) {
            for (byte[] line : lines) {
                out.write(line);
                out.write('\n');
                bufferedBytes -= line.length + LINE_OVERHEAD_BYTES;
            }
        } catch (IOException e) {
            throw FileProblem.naming(file, e);
        }
    }
}
