package coterie.storage.lmdb.file;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;

/**
 * A small file that is replaced atomically: a reader sees either the new or the previous contents,
 * never a mixture.
 *
 * <p>A four-byte checksum precedes the contents. Calls block, and the class is not thread-safe.
 */
public final class DurableFile {

    private static final String TEMP_SUFFIX = ".tmp";

    /** Precedes the identity at the end of a stamped file: "identity" in ASCII. */
    private static final long STAMP_MARKER = 0x6964_656E_7469_7479L;

    private static final int STAMP_BYTES = 2 * Long.BYTES;

    private final Path dir;
    private final String name;
    private final boolean isStamped;

    /**
     * @param dir an existing directory
     */
    public DurableFile(Path dir, String name) {
        this(dir, name, false);
    }

    private DurableFile(Path dir, String name, boolean isStamped) {
        this.dir = dir;
        this.name = name;
        this.isStamped = isStamped;
    }

    /**
     * A file whose contents end with a stamp: its {@linkplain #identityOf identity} in the file
     * system, which {@link #isCopy} checks.
     */
    public static DurableFile withCopyDetection(Path dir, String name) {
        return new DurableFile(dir, name, true);
    }

    /** The result of reading the file. */
    public sealed interface Content {}

    /** There is no such file. */
    public record Absent() implements Content {}

    /** The contents of a file whose checksum is valid. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Intact(byte[] bytes) implements Content {}

    /** The file exists but is corrupt. */
    public record Corrupt() implements Content {}

    public Path path() {
        return dir.resolve(name);
    }

    /**
     * Copies the file to an unused name if it is corrupt, so that an operator can still examine it
     * after the next write.
     */
    public void keepIfCorrupt() throws IOException {
        if (read() instanceof Corrupt) {
            int copy = 1;
            while (Files.exists(dir.resolve(name + ".corrupt-" + copy))) {
                copy++;
            }
            replace(dir, name + ".corrupt-" + copy, ByteBuffer.wrap(Files.readAllBytes(path())));
        }
    }

    public Content read() throws IOException {
        Content content = readWithStamp();
        return content instanceof Intact(byte[] bytes) && hasStamp(bytes)
                ? new Intact(Arrays.copyOf(bytes, bytes.length - STAMP_BYTES))
                : content;
    }

    /**
     * Whether the contents were copied from the file to which they were originally written. Every
     * write creates a new file, so this also detects older contents that were copied over the file
     * in place.
     */
    public boolean isCopy() throws IOException {
        if (!(readWithStamp() instanceof Intact(byte[] bytes))) {
            return false;
        }
        Path file = dir.resolve(name);
        if (hasStamp(bytes)) {
            return ByteBuffer.wrap(bytes).getLong(bytes.length - Long.BYTES) != identityOf(file);
        }
        // Older releases wrote no stamp. Most tools preserve the modification time, so a copy
        // appears to be created after it was last modified.
        return creationTime(file).compareTo(Files.getLastModifiedTime(file)) > 0;
    }

    private boolean hasStamp(byte[] bytes) {
        return isStamped
                && bytes.length >= STAMP_BYTES
                && ByteBuffer.wrap(bytes).getLong(bytes.length - STAMP_BYTES) == STAMP_MARKER;
    }

    /** A number, never 0, that is derived from a file's inode and creation time. */
    public static long identityOf(Path file) throws IOException {
        long inode = ((Number) Files.getAttribute(file, "unix:ino")).longValue();
        return (inode * 0x9E37_79B9_7F4A_7C15L + creationTime(file).to(TimeUnit.MICROSECONDS)) | 1;
    }

    private static FileTime creationTime(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).creationTime();
    }

    private Content readWithStamp() throws IOException {
        byte[] fileBytes;
        try {
            fileBytes = Files.readAllBytes(dir.resolve(name));
        } catch (NoSuchFileException absent) {
            return new Absent();
        }
        if (fileBytes.length < Integer.BYTES) {
            return new Corrupt();
        }
        ByteBuffer buffer = ByteBuffer.wrap(fileBytes);
        int checksum = buffer.getInt();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return checksum == checksum(bytes) ? new Intact(bytes) : new Corrupt();
    }

    /** Replaces the file's contents. They are durable when this method returns. */
    public void write(byte[] bytes) throws IOException {
        if (!isStamped) {
            replace(dir, name, withChecksum(bytes));
            return;
        }
        replace(
                dir,
                name,
                (path, file) -> {
                    FileTime created = creationTime(path);
                    ByteBuffer stamped =
                            ByteBuffer.allocate(bytes.length + STAMP_BYTES)
                                    .put(bytes)
                                    .putLong(STAMP_MARKER)
                                    .putLong(identityOf(path));
                    writeAll(file, withChecksum(stamped.array()));
                    // A file system without creation times reports the modification time instead,
                    // which the write has just changed. Set it back, or the file would not match
                    // its stamp, and would look like a copy.
                    if (!creationTime(path).equals(created)) {
                        Files.setLastModifiedTime(path, created);
                    }
                });
    }

    private static ByteBuffer withChecksum(byte[] bytes) {
        return ByteBuffer.allocate(Integer.BYTES + bytes.length)
                .putInt(checksum(bytes))
                .put(bytes)
                .flip();
    }

    private static int checksum(byte[] bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    /** Replaces a file atomically: a crash leaves either the new or the previous contents. */
    public static void replace(Path dir, String name, ByteBuffer bytes) throws IOException {
        replace(dir, name, (_, file) -> writeAll(file, bytes));
    }

    private static void writeAll(FileChannel file, ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            file.write(bytes);
        }
    }

    private interface ContentWriter {
        void writeTo(Path path, FileChannel file) throws IOException;
    }

    private static void replace(Path dir, String name, ContentWriter contents) throws IOException {
        Path tempFile = dir.resolve(name + TEMP_SUFFIX);
        try (FileChannel file =
                OwnerOnly.open(
                        tempFile,
                        StandardOpenOption.CREATE,
                        StandardOpenOption.TRUNCATE_EXISTING,
                        StandardOpenOption.WRITE)) {
            keepOwner(dir.resolve(name), tempFile);
            contents.writeTo(tempFile, file);
            file.force(true);
        }
        Files.move(tempFile, dir.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        syncDirectory(dir);
    }

    /**
     * Gives the replacement the owner of the original. If an operator runs a command as root, the
     * node could otherwise no longer read the file.
     */
    private static void keepOwner(Path original, Path replacement) {
        try {
            Object owner = Files.getAttribute(original, "unix:uid");
            if (!owner.equals(Files.getAttribute(replacement, "unix:uid"))) {
                Files.setAttribute(replacement, "unix:uid", owner, LinkOption.NOFOLLOW_LINKS);
            }
        } catch (IOException _) {
            // There is no original yet, or this process is not root and cannot change the owner.
        }
    }

    /** Like {@link Files#createDirectories}, but the new directories survive a power loss. */
    public static Path createDirectories(Path directory, FileAttribute<?>... attributes)
            throws IOException {
        List<Path> changedParents = new ArrayList<>();
        for (Path path = directory.toAbsolutePath(); !Files.exists(path); ) {
            path = Objects.requireNonNull(path.getParent());
            changedParents.addFirst(path);
        }
        Path created = Files.createDirectories(directory, attributes);
        for (Path parent : changedParents) {
            // Skip a parent that this process may write but not read, because it cannot be opened
            // for a sync.
            if (Files.isReadable(parent)) {
                syncDirectory(parent);
            }
        }
        return created;
    }

    /** Makes a directory's entries durable, which syncing the files themselves does not. */
    public static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
