package coterie.storage.lmdb;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Damages the files of a stopped shard, as a faulty disk would. */
public final class FileDamage {

    private static final int PAGE_BYTES = 4_096;

    private enum Kind {
        FLIPPED_BIT,
        FLIPPED_HEADER_BIT,
        MANY_FLIPPED_BITS,
        ZEROED_PAGE,
        SWAPPED_PAGES,
        STALE_PAGE,
        STALE_FILE,
        SHORTENED_FILE,
        MISSING_FILE
    }

    private FileDamage() {}

    /**
     * Applies one random damage, and returns its description.
     *
     * @param olderCopy an earlier copy of the shard's directory, from which stale data is taken
     */
    public static String inflict(Path shardDirectory, Path olderCopy, RandomGenerator random)
            throws IOException {
        Path file = pickFile(shardDirectory, random);
        Path olderFile = olderCopy.resolve(file.getFileName());
        byte[] older = Files.exists(olderFile) ? Files.readAllBytes(olderFile) : new byte[0];
        byte[] bytes = Files.readAllBytes(file);
        byte[] olderPages = Arrays.copyOf(older, bytes.length);
        Kind kind = Kind.values()[random.nextInt(Kind.values().length)];
        int[] pages =
                differingPages(
                        bytes, kind == Kind.STALE_PAGE ? olderPages : new byte[bytes.length]);
        // The first pages say where everything else is, so they are hit more often.
        int start =
                pages[
                        random.nextInt(
                                random.nextInt(10) == 0
                                        ? Math.min(2, pages.length)
                                        : pages.length)];
        int length = Math.min(PAGE_BYTES, bytes.length - start);
        switch (kind) {
            case FLIPPED_BIT -> flip(bytes, start + random.nextInt(length), random);
            case FLIPPED_HEADER_BIT ->
                    flip(
                            bytes,
                            start
                                    + random.nextInt(
                                            Math.min(length, random.nextBoolean() ? 24 : 152)),
                            random);
            case MANY_FLIPPED_BITS -> {
                for (int i = 0; i < 20; i++) {
                    flip(
                            bytes,
                            (pages[random.nextInt(pages.length)] + random.nextInt(PAGE_BYTES))
                                    % bytes.length,
                            random);
                }
            }
            case ZEROED_PAGE -> Arrays.fill(bytes, start, start + length, (byte) 0);
            case SWAPPED_PAGES -> {
                int other = Math.min(pages[random.nextInt(pages.length)], bytes.length - length);
                byte[] page = Arrays.copyOfRange(bytes, start, start + length);
                System.arraycopy(bytes, other, bytes, start, length);
                System.arraycopy(page, 0, bytes, other, length);
            }
            case STALE_PAGE -> System.arraycopy(olderPages, start, bytes, start, length);
            case STALE_FILE -> bytes = older;
            case SHORTENED_FILE -> bytes = Arrays.copyOf(bytes, start + random.nextInt(length));
            case MISSING_FILE -> Files.delete(file);
        }
        if (kind != Kind.MISSING_FILE) {
            Files.write(file, bytes);
        }
        return kind + " in " + file.getFileName() + " at page " + start / PAGE_BYTES;
    }

    private static Path pickFile(Path directory, RandomGenerator random) throws IOException {
        String prefix =
                switch (random.nextInt(10)) {
                    case 0 -> "";
                    case 1, 2 -> "log-";
                    default -> LmdbTables.FILE_NAME;
                };
        try (Stream<Path> all = Files.list(directory)) {
            List<Path> files =
                    all.filter(file ->
                                    file.getFileName().toString().startsWith(prefix)
                                            && file.toFile().length() > 0)
                            .sorted()
                            .toList();
            return files.get(random.nextInt(files.size()));
        }
    }

    /** Returns the offsets of the pages that differ, or only the first page if none does. */
    private static int[] differingPages(byte[] bytes, byte[] other) {
        int[] pages =
                IntStream.iterate(0, start -> start < bytes.length, start -> start + PAGE_BYTES)
                        .filter(start -> {
                            int end = Math.min(start + PAGE_BYTES, bytes.length);
                            return !Arrays.equals(bytes, start, end, other, start, end);
                        })
                        .toArray();
        return pages.length == 0 ? new int[1] : pages;
    }

    private static void flip(byte[] bytes, int offset, RandomGenerator random) {
        bytes[offset] ^= (byte) (1 << random.nextInt(Byte.SIZE));
    }
}
