package coterie.cli.records;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/** Splits a streamed response into lines without decoding them. */
public final class ResponseLines implements Closeable {

    private static final int BUFFER_BYTES = 64 * 1024;

    private final InputStream in;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int end;

    public ResponseLines(InputStream in) {
        this.in = in;
    }

    /** Returns the next line with its line break. */
    public byte[] next() throws IOException {
        ByteArrayOutputStream beginning = null;
        while (end >= 0) {
            int from = position;
            int to = from;
            while (to < end && buffer[to] != '\n') {
                to++;
            }
            position = Math.min(to + 1, end);
            if (to < end && beginning == null) {
                return Arrays.copyOfRange(buffer, from, position);
            }
            beginning = beginning == null ? new ByteArrayOutputStream() : beginning;
            beginning.write(buffer, from, position - from);
            if (to < end) {
                return beginning.toByteArray();
            }
            position = 0;
            end = in.read(buffer);
        }
        throw new EOFException("the response ends before its last line");
    }

    /** Call it after the last line, because closing an unfinished stream closes its connection. */
    public void readEnd() throws IOException {
        var _ = in.read(buffer, 0, 1);
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
