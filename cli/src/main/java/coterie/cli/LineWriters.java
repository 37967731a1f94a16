package coterie.cli;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Writes imported lines concurrently. All lines of one key go to the same writer, which stores them
 * in order so that each supersedes the previous one.
 */
final class LineWriters implements AutoCloseable {

    /** Lines that are being stored at once. */
    private static final int WRITERS = 16;

    /** Lines that have been read and not been stored. */
    private static final int MAX_LINES = 2 * WRITERS;

    /**
     * The part of the memory that they may take together: each is there several times, as a line,
     * as a value, and as what the cluster holds.
     */
    private static final int PART_OF_MEMORY = 8;

    /** With more in flight, a large heap would overload the nodes. */
    private static final int MAX_BYTES = 32 << 20;

    /**
     * The keys whose last context a writer remembers. By the time that so many others have been
     * written, a write has come to all replicas that can be reached.
     */
    private static final int MAX_CONTEXTS = 256;

    private final long lineBytes =
            Math.min(Runtime.getRuntime().maxMemory() / PART_OF_MEMORY, MAX_BYTES) / MAX_LINES;
    private final Semaphore room = new Semaphore(MAX_LINES);
    private final List<Writer> writers =
            Stream.generate(() -> new Writer(Executors.newSingleThreadExecutor(), contexts()))
                    .limit(WRITERS)
                    .toList();

    /**
     * One writer thread.
     *
     * @param written the contexts of its most recent writes, by path
     */
    private record Writer(ExecutorService thread, Map<String, String> written) {}

    private static Map<String, String> contexts() {
        return new LinkedHashMap<>() {
            private static final long serialVersionUID = 1L;

            @Override
            protected boolean removeEldestEntry(Map.Entry<String, String> eldest) {
                return size() > MAX_CONTEXTS;
            }
        };
    }

    /**
     * Has the line stored as soon as there is room for it. A long one counts as several; one that
     * takes all the room is stored when this returns, so that no other is read beside it.
     *
     * @param store is handed the contexts of what was written before
     */
    void execute(ImportedLine line, Consumer<Map<String, String>> store)
            throws InterruptedException {
        int places = Math.clamp(1 + line.sizeBytes() / lineBytes, 1, MAX_LINES);
        room.acquire(places);
        Writer writer = writers.get(Math.floorMod(line.keyHash(), WRITERS));
        writer.thread()
                .execute(() -> {
                    try {
                        store.accept(writer.written());
                    } finally {
                        room.release(places);
                    }
                });
        if (places == MAX_LINES) {
            room.acquire(places);
            room.release(places);
        }
    }

    /** Returns once all lines are stored. */
    @Override
    public void close() {
        writers.forEach(writer -> writer.thread().shutdown());
        writers.forEach(writer -> writer.thread().close());
    }
}
