package coterie.storage.lmdb.file;

import coterie.storage.log.MarkStore;
import coterie.storage.log.Segment;
import coterie.storage.log.SegmentStore;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A commit log segment stored in its own file: {@code log-0}, {@code log-1} and so on. */
public final class SegmentFile implements Segment {

    private static final String PREFIX = "log-";
    public static final long DEFAULT_SEGMENT_BYTES = 4L << 20;
    private static final int CHUNK_BYTES = 1 << 20;

    private final Path file;
    private final int index;
    private final FileChannel channel;
    private final long bytes;

    private SegmentFile(Path file, FileChannel channel, long bytes) {
        this.file = file;
        this.index = Integer.parseInt(file.getFileName().toString().substring(PREFIX.length()));
        this.channel = channel;
        this.bytes = bytes;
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
        try {
            ByteBuffer zeros = ByteBuffer.allocateDirect((int) Math.min(bytes, CHUNK_BYTES));
            for (long offset = 0; offset < bytes; ) {
                int length = (int) Math.min(bytes - offset, zeros.capacity());
                offset += channel.write(zeros.clear().limit(length), offset);
            }
            channel.force(true);
            DurableFile.syncDirectory(dir);
            return new SegmentFile(file, channel, bytes);
        } catch (IOException e) {
            channel.close();
            Files.deleteIfExists(file);
            throw e;
        }
    }

    /** Writes in chunks, because the JDK caches a direct buffer as large as the largest write. */
    @Override
    public void write(byte[] entry, int length, long offset) throws IOException {
        for (int writtenBytes = 0; writtenBytes < length; ) {
            int chunkBytes = Math.min(length - writtenBytes, CHUNK_BYTES);
            writtenBytes +=
                    channel.write(
                            ByteBuffer.wrap(entry, writtenBytes, chunkBytes),
                            offset + writtenBytes);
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
        channel.close();
    }
}
