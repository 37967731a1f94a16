package coterie.cli.transfer.lines;

import java.io.BufferedInputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import org.jspecify.annotations.Nullable;

/**
 * Sorts any number of short byte strings in bounded memory, with a merge sort of temporary files.
 */
final class ExternalSort implements Closeable {

    private static final int MAX_MEMORY_BYTES = 8 << 20;

    /** Limits the open files and their buffers: this many runs of one size are merged into one. */
    private static final int MAX_RUNS_PER_LEVEL = 64;

    /** The header and padding of an array, and the reference to it. */
    private static final int ENTRY_OVERHEAD_BYTES = 24;

    private static final int BUFFER_BYTES = 32 << 10;

    /** Entries in ascending order. */
    interface Cursor {
        /** Returns null at the end. */
        byte @Nullable [] next() throws IOException;
    }

    /**
     * A sorted file, in which each entry follows its length, and a length of 0 marks the end.
     *
     * @param level how often its entries have been merged
     */
    private record Run(ScratchFile file, int level) {

        Cursor open() throws IOException {
            DataInputStream in =
                    new DataInputStream(new BufferedInputStream(file.read(), BUFFER_BYTES));
            return () -> {
                byte[] entry = new byte[in.readShort()];
                in.readFully(entry);
                return entry.length == 0 ? null : entry;
            };
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Head(byte[] entry, Cursor rest) {}

    private final Path directory;
    private final int maxMemoryBytes;
    private final List<byte[]> entries = new ArrayList<>();
    private int memoryBytes;

    /** In descending order of their levels. */
    private final List<Run> runs = new ArrayList<>();

    ExternalSort(Path directory) {
        this(directory, MAX_MEMORY_BYTES);
    }

    ExternalSort(Path directory, int maxMemoryBytes) {
        this.directory = directory;
        this.maxMemoryBytes = maxMemoryBytes;
    }

    /**
     * @param entry at least one byte, and far shorter than {@link #BUFFER_BYTES}
     */
    void add(byte[] entry) throws IOException {
        entries.add(entry);
        memoryBytes += entry.length + ENTRY_OVERHEAD_BYTES;
        if (memoryBytes < maxMemoryBytes) {
            return;
        }
        write(merge(List.of()), 0);
        entries.clear();
        memoryBytes = 0;
        for (int first = runs.size() - MAX_RUNS_PER_LEVEL;
                first >= 0 && runs.get(first).level() == runs.getLast().level();
                first = runs.size() - MAX_RUNS_PER_LEVEL) {
            write(merge(runs.subList(first, runs.size())), runs.getLast().level() + 1);
            remove(runs.subList(first, runs.size() - 1));
        }
    }

    private void write(Cursor sorted, int level) throws IOException {
        ScratchFile file = new ScratchFile(directory);
        runs.add(new Run(file, level));
        ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
        for (byte[] entry = sorted.next(); entry != null; entry = sorted.next()) {
            if (buffer.remaining() < entry.length + 2 * Short.BYTES) {
                file.append(buffer.flip());
                buffer.clear();
            }
            buffer.putShort((short) entry.length).put(entry);
        }
        file.append(buffer.putShort((short) 0).flip());
    }

    /** Returns all entries in unsigned lexicographic order. No more may be added. */
    Cursor sorted() throws IOException {
        return merge(runs);
    }

    /** Merges these runs with the entries in memory. */
    private Cursor merge(List<Run> sources) throws IOException {
        PriorityQueue<Head> heads =
                new PriorityQueue<>((a, b) -> Arrays.compareUnsigned(a.entry(), b.entry()));
        entries.sort(Arrays::compareUnsigned);
        Iterator<byte[]> inMemory = entries.iterator();
        advance(() -> inMemory.hasNext() ? inMemory.next() : null, heads);
        for (Run run : sources) {
            advance(run.open(), heads);
        }
        return () -> {
            Head lowest = heads.poll();
            if (lowest == null) {
                return null;
            }
            advance(lowest.rest(), heads);
            return lowest.entry();
        };
    }

    private static void advance(Cursor cursor, PriorityQueue<Head> heads) throws IOException {
        byte[] entry = cursor.next();
        if (entry != null) {
            heads.add(new Head(entry, cursor));
        }
    }

    int openFiles() {
        return runs.size();
    }

    private static void remove(List<Run> finished) throws IOException {
        for (Run run : finished) {
            run.file().close();
        }
        finished.clear();
    }

    @Override
    public void close() throws IOException {
        remove(runs);
    }
}
