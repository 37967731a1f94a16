package coterie.storage.log;

import java.io.IOException;

/** Stores the {@link LogMark} of one commit log. */
public interface MarkStore extends AutoCloseable {

    /** Returns no bytes if the mark is missing or unreadable. */
    byte[] read();

    /** Replaces the mark. It survives the process at once, and a power loss shortly afterwards. */
    void write(byte[] mark) throws IOException;

    void sync() throws IOException;

    @Override
    void close() throws IOException;
}
