package coterie.storage.lmdb.file;

import coterie.storage.log.MarkStore;
import coterie.storage.log.Segment;
import coterie.storage.log.SegmentStore;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A commit log segment stored in its own file: {@code log-0}, {@code log-1} and so on.
 *
 * <p>Only a restart reads the log, so entries bypass the page cache where the file system allows
 * it. That saves the kernel a copy, and the search for dirty pages at each sync.
 */
public final class SegmentFile implements Segment {

    private static final String PREFIX = "log-";
    public static final long DEFAULT_SEGMENT_BYTES = 4L << 20;
    private static final int CHUNK_BYTES = 1 << 20;

    /** Larger entries use the page cache, which sends their chunks to the disk at the same time. */
    private static final int MAX_DIRECT_BYTES = 256 << 10;

    private static final ThreadLocal<ByteBuffer> ALIGNED =
            ThreadLocal.withInitial(() -> alignedBuffer(MAX_DIRECT_BYTES));

    private final Path file;
    private final int index;
    private final FileChannel channel;
    private final FileChannel direct;
    private final long bytes;

    private SegmentFile(Path file, FileChannel channel, long bytes) {
        this.file = file;
        this.index = Integer.parseInt(file.getFileName().toString().substring(PREFIX.length()));
        this.channel = channel;
        this.direct = openDirect(file, channel);
        this.bytes = bytes;
    }

    private static FileChannel openDirect(Path file, FileChannel fallback) {
        try {
            // Naming this class causes a compiler warning that cannot be suppressed.
            Object option =
                    Class.forName("com.sun.nio.file.ExtendedOpenOption")
                            .getField("DIRECT")
                            .get(null);
            FileChannel opened =
                    FileChannel.open(file, StandardOpenOption.WRITE, (OpenOption) option);
            try {
                // The JDK checks the alignment of even an empty write. ZFS has larger blocks than
                // pages.
                int _ = opened.write(ALIGNED.get().limit(0), PAGE_BYTES);
                return opened;
            } catch (IOException e) {
                opened.close();
                throw e;
            }
        } catch (IOException | UnsupportedOperationException | ReflectiveOperationException _) {
            return fallback;
        }
    }

    private static ByteBuffer alignedBuffer(int bytes) {
        return ByteBuffer.allocateDirect(bytes + PAGE_BYTES - 1).alignedSlice(PAGE_BYTES);
    }

    /** The segments in a shard's directory. */
    public static SegmentStore inDirectory(Path dir) {
        return new SegmentStore() {
            @Override
            public long segmentBytes() {
                return DEFAULT_SEGMENT_BYTES;
            }

            @Override
            public List<Segment> open() throws IOException {
                return openAll(dir);
            }

            @Override
            public Segment create(int index, long bytes) throws IOException {
                return SegmentFile.create(dir, index, bytes);
            }

            @Override
            public MarkStore openMark() {
                return new MarkFile(dir);
            }
        };
    }

    private static List<Segment> openAll(Path dir) throws IOException {
        List<Segment> segments = new ArrayList<>();
        try (Stream<Path> files = Files.list(dir)) {
            for (Path file : files.filter(SegmentFile::isSegmentFile).sorted().toList()) {
                segments.add(open(file));
            }
            return segments;
        } catch (IOException e) {
            for (Segment segment : segments) {
                segment.close();
            }
            throw e;
        }
    }

    /**
     * Rewrites the segments of a closed log in place, and throws if the disk fails a write or a
     * sync.
     */
    public static void requireWritable(Path dir) throws IOException {
        List<Segment> segments = openAll(dir);
        try {
            for (Segment segment : segments) {
                byte[] bytes = segment.read(0, Math.toIntExact(segment.sizeBytes())).array();
                segment.write(bytes, bytes.length, 0);
            }
        } finally {
            for (Segment segment : segments) {
                segment.close();
            }
        }
    }

    public static boolean isSegmentFile(Path file) {
        return file.getFileName().toString().matches(PREFIX + "\\d{1,9}");
    }

    @Override
    public int index() {
        return index;
    }

    private static SegmentFile open(Path file) throws IOException {
        FileChannel channel =
                FileChannel.open(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
        return new SegmentFile(file, channel, channel.size() / PAGE_BYTES * PAGE_BYTES);
    }

    private static SegmentFile create(Path dir, int index, long bytes) throws IOException {
        Path file = dir.resolve(PREFIX + index);
        FileChannel channel =
                OwnerOnly.open(
                        file,
                        StandardOpenOption.CREATE_NEW,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE);
        SegmentFile segment = new SegmentFile(file, channel, bytes);
        try {
            ByteBuffer zeros = alignedBuffer(CHUNK_BYTES);
            for (long offset = 0; offset < bytes; ) {
                int length = (int) Math.min(bytes - offset, CHUNK_BYTES);
                offset += segment.direct.write(zeros.clear().limit(length), offset);
            }
            channel.force(true);
            DurableFile.syncDirectory(dir);
            return segment;
        } catch (IOException e) {
            segment.delete();
            throw e;
        }
    }

    /** Writes in chunks, because the JDK caches a direct buffer as large as the largest write. */
    @Override
    public void write(byte[] entry, int length, long offset) throws IOException {
        for (int written = 0; written < length; ) {
            int chunkBytes = Math.min(length - written, CHUNK_BYTES);
            written +=
                    length <= MAX_DIRECT_BYTES
                            ? direct.write(
                                    ALIGNED.get().clear().put(entry, written, chunkBytes).flip(),
                                    offset + written)
                            : channel.write(
                                    ByteBuffer.wrap(entry, written, chunkBytes), offset + written);
        }
        sync();
    }

    @Override
    public void sync() throws IOException {
        channel.force(false);
    }

    @Override
    public ByteBuffer read(long offset, int length) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(length);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, offset + buffer.position()) < 0) {
                throw new EOFException(file + " ends early");
            }
        }
        return buffer.flip();
    }

    @Override
    public long sizeBytes() {
        return bytes;
    }

    @Override
    public void delete() throws IOException {
        close();
        Files.deleteIfExists(file);
    }

    @Override
    public void close() throws IOException {
        try (channel) {
            direct.close();
        }
    }
}
