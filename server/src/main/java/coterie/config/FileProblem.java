package coterie.config;

import coterie.storage.lmdb.file.ProcessUser;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Describes why a file or directory could not be used. The JDK's exception messages often give only
 * the path.
 */
public final class FileProblem {

    /** Tools that normalize paths turn {@code s3://} into {@code s3:/}. */
    private static final Pattern URL = Pattern.compile("(?i)\\s*([a-z][a-z0-9+.-]+://|s3:/)");

    private FileProblem() {}

    /**
     * Whether the name is a URL, which the JDK would take for a path below a directory {@code s3:}.
     */
    public static boolean isUrl(String name) {
        return URL.matcher(name).lookingAt();
    }

    /** Adds the file's name to a failure that lacks it, as that of a write to a full disk does. */
    public static IOException naming(Path file, IOException failure) {
        return failure instanceof FileSystemException
                ? failure
                : new IOException("cannot write to " + file + ": " + reason(failure), failure);
    }

    /**
     * The reason for the failure, without the file name if the exception stores the two separately.
     */
    public static String reason(IOException failure) {
        return switch (failure) {
            case NoSuchFileException _ -> "there is no such file or directory";
            case AccessDeniedException _ -> "access is denied to " + ProcessUser.describe();
            case FileAlreadyExistsException _ -> "it is a file, not a directory";
            case NotDirectoryException _ -> "it is a file, not a directory";
            case CharacterCodingException _ -> "it is not in UTF-8";
            case FileSystemException other when other.getReason() != null -> other.getReason();
            default ->
                    failure.getMessage() == null
                            ? failure.getClass().getSimpleName()
                            : failure.getMessage();
        };
    }
}
