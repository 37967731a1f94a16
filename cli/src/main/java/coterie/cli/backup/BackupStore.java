package coterie.cli.backup;

import coterie.config.InvalidSettingException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The location of one cluster backup. Names are relative to it, and separated by slashes. The
 * message of every exception names the file or the location.
 */
interface BackupStore extends AutoCloseable {

    /**
     * Returns the store for a command's argument, without reading or writing anything.
     *
     * @throws InvalidSettingException if it is neither a directory name nor an S3 URL
     */
    static BackupStore at(String location) {
        if (location.startsWith("s3://")) {
            return S3Store.at(location);
        }
        String expected = "a backup's location is a directory or s3://BUCKET/PREFIX";
        if (location.matches("(?s)\\p{Alpha}[\\p{Alnum}+.-]*:/.*")) {
            // The rest of a URL may contain a password.
            String scheme = location.replaceFirst("(?s)(:/+).*", "$1");
            throw new InvalidSettingException(expected + ", and cannot start with " + scheme);
        }
        if (location.isEmpty() || location.equals("-")) {
            throw new InvalidSettingException(expected + ", and cannot be '" + location + "'");
        }
        return new DirectoryStore(Path.of(location));
    }

    /** Whether the name stays inside the location. A manifest may have been altered. */
    static boolean isValidName(String name) {
        return Arrays.stream(name.split("/", -1)).noneMatch(part -> part.matches("\\.{0,2}"));
    }

    /**
     * Fails unless a new backup can be written here. The files of an unfinished backup are no
     * obstacle.
     */
    void prepareForBackup() throws IOException;

    /**
     * Stores a local file completely and durably, or not at all. It never replaces a stored file.
     * The local file is gone when this returns. After a failure it remains, and the stored file may
     * exist nevertheless, as when a response is lost.
     */
    void put(String name, Path file) throws IOException;

    /**
     * Opens a stored file.
     *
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
