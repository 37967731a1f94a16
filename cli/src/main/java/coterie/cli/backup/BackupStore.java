package coterie.cli.backup;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * The location of one cluster backup. Names are relative to it, and separated by slashes. The
 * message of every exception names the file or the location.
 */
interface BackupStore extends AutoCloseable {

    /** Returns the store for a command's argument, without reading or writing anything. */
    static BackupStore at(String location) {
        return new DirectoryStore(Path.of(location));
    }

    /**
     * Fails unless a new backup can be written here. The files of an unfinished backup are no
     * obstacle.
     */
    void prepareForBackup() throws IOException;

    /**
     * Stores a local file completely and durably, or not at all. It never replaces a stored file.
     * The local file is gone when this returns.
     */
    void put(String name, Path file) throws IOException;

    /**
     * @throws NoSuchFileException if there is no such file
     */
    InputStream open(String name) throws IOException;

    /** Removes a file of a backup that has failed. */
    void delete(String name) throws IOException;

    /** Returns the full path or URL of a file, for messages. */
    String describe(String name);

    @Override
    void close();
}
