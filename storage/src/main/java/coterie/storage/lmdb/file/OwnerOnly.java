package coterie.storage.lmdb.file;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Keeps stored data from the other users of a machine, whatever the umask. */
public final class OwnerOnly {

    /** The mode of a file, for native code. */
    public static final int FILE_MODE = 0600;

    private static final System.Logger LOG = System.getLogger(OwnerOnly.class.getName());

    private static final FileAttribute<?> FILE = permissions("rw-------");
    public static final FileAttribute<?> DIRECTORY = permissions("rwx------");

    /**
     * The attribute through which modes are changed. The POSIX view would clear the setgid bit of a
     * volume's directory, and this one keeps it.
     */
    private static final String MODE = "unix:mode";

    private static final int GROUP = 0070;
    private static final int GROUP_WRITE = 0020;
    private static final int OTHERS = 0007;
    private static final int OTHERS_WRITE = 0002;

    private OwnerOnly() {}

    private static FileAttribute<?> permissions(String text) {
        return PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(text));
    }

    /**
     * Creates a directory durably, unless it exists. New parents get the usual permissions, so that
     * the directory can be given to another user.
     */
    public static Path createDirectory(Path directory) throws IOException {
        Path parent = directory.toAbsolutePath().getParent();
        if (parent != null && Files.notExists(parent)) {
            DurableFile.createDirectories(parent);
        }
        return DurableFile.createDirectories(directory, DIRECTORY);
    }

    /** Like {@link FileChannel#open}. A file that exists keeps its permissions. */
    public static FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), FILE);
    }

    /** Creates or empties a file. */
    public static OutputStream newOutputStream(Path file) throws IOException {
        return Channels.newOutputStream(
                open(
                        file,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE));
    }

    /** Restricts a data directory, and those of its entries that can hold data. */
    /*
     * A volume may belong to root, and admit the node through its group (Kubernetes' fsGroup) or
     * admit everybody. The node cannot change such a directory, and a command that root runs must
     * not lock the node out. Whoever may write to the directory therefore keeps access to it, and
     * the permissions of the entries protect the data. The same holds for the other programs that
     * share a directory.
     */
    public static void tighten(Path directory, boolean isShared, Predicate<Path> canHoldData)
            throws IOException {
        int mode = (int) Files.getAttribute(directory, MODE);
        boolean isClosed =
                !isShared
                        && (mode & OTHERS_WRITE) == 0
                        && revoke(directory, (mode & GROUP_WRITE) == 0 ? GROUP | OTHERS : OTHERS);
        try (Stream<Path> entries = Files.list(directory)) {
            for (Path entry : entries.filter(canHoldData).toList()) {
                if (!revoke(entry, GROUP | OTHERS) && !isClosed) {
                    LOG.log(
                            System.Logger.Level.WARNING,
                            "other users may be able to read {0}, whose permissions this process"
                                    + " cannot change; run chmod o= on it as its owner",
                            entry);
                }
            }
        }
    }

    /** Returns whether users outside the file's group are now excluded. */
    private static boolean revoke(Path path, int bits) {
        int mode = 0;
        try {
            mode = (int) Files.getAttribute(path, MODE) & 07777;
            if ((mode & bits) != 0) {
                Files.setAttribute(path, MODE, mode & ~bits);
            }
            return true;
        } catch (IOException _) {
            return (mode & OTHERS) == 0;
        }
    }
}
