package coterie.cli.backup.store;

import coterie.config.InvalidSettingException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;

/**
 * The location of one cluster backup, or of several. Names are relative to it, and separated by
 * slashes. The message of every exception names the file or the location.
 */
public interface BackupStore extends AutoCloseable {

    /** Ends the message of {@link #prepareForBackup} about a location with a complete backup. */
    String ALREADY_USED =
            "already contains a backup; choose another location, where --keep-last can keep a series";

    /**
     * Returns the store for a command's argument, without reading or writing anything.
     *
     * @throws InvalidSettingException if it is neither a directory name nor an S3 URL
     */
    static BackupStore at(String location) {
        return at(location, S3Encryption.DEFAULT);
    }

    static BackupStore at(String location, S3Encryption encryption) {
        if (location.startsWith("s3://")) {
            return S3Store.at(location, encryption);
        }
        String expected = "a backup's location is a directory or s3://BUCKET/PREFIX";
        if (location.matches("(?s)\\p{Alpha}[\\p{Alnum}+.-]*:/.*|[sS]3:.*")) {
            // The rest of a URL may contain a password.
            String scheme = location.replaceFirst("(?s)(:/*).*", "$1");
            throw new InvalidSettingException(expected + ", and cannot start with " + scheme);
        }
        if (location.isEmpty() || location.equals("-")) {
            throw new InvalidSettingException(expected + ", and cannot be '" + location + "'");
        }
        if (encryption.algorithm() != null) {
            throw new InvalidSettingException(
                    "--sse needs an S3 URL, but '" + location + "' is a directory");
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

    /** The sorted names directly in this location. Those of directories end with a slash. */
    List<String> list() throws IOException;

    /** Returns a directory of this location. It shares this store's resources: do not close it. */
    BackupStore child(String name) throws IOException;

    /** Removes a file if it exists, and the directory in its name if that is then empty. */
    void delete(String name) throws IOException;

    /** Returns the full path or URL of a file, for messages. */
    String describe(String name);

    @Override
    void close();
}
