package coterie.storage.log;

import java.io.IOException;

/** Stores the {@link LogMark} of one commit log. */
public interface MarkStore extends AutoCloseable {

    /** Returns no bytes if the mark is missing or unreadable. */
    byte[] read();

    /**
     * Replaces the mark without waiting for a sync. The new mark survives a crash of the process at
     * once, and a power loss after a short delay.
     */
    void write(byte[] mark) throws IOException;

    void sync() throws IOException;

    @Override
    void close() throws IOException;
}
