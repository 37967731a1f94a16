package coterie.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import coterie.storage.lmdb.LogDirectory;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class CommitLogTest {

    private static final long RUN_ID = 0xABCD_EF01_2345_6789L;
    private static final int HALF_A_SEGMENT =
            (int) LogDirectory.SEGMENT_BYTES / 2 - EntryHeader.BYTES;

    @TempDir Path directory;

    private CommitLog open(long runId) throws IOException {
        CommitLog log = CommitLog.open(LogDirectory.of(directory));
        log.beginRun(runId);
        return log;
    }

    private static long append(CommitLog log, long number, byte[] bytes) throws IOException {
        log.beginEntry().bytes(bytes);
        log.reserveSpace();
        return log.append(number);
    }

    private static void append(CommitLog log, long number) throws IOException {
        append(log, number, bytes(number));
    }

    private static byte[] bytes(long number) {
        return ("entry " + number).getBytes(StandardCharsets.UTF_8);
    }

    private LogTail tail(long runId, long after) throws IOException {
        return CommitLog.open(LogDirectory.of(directory)).tail(runId, after);
    }

    /**
     * Small entries bypass the page cache if the file system allows it, and large ones never do.
     */
    @Test
    void smallAndLargeEntriesAlternateOnADiskAndInMemory() throws IOException {
        Path memory = Path.of("/dev/shm");
        assumeThat(memory).isDirectory();
        Path onTmpfs = Files.createTempDirectory(memory, "coterie");
        try {
            for (Path place : List.of(directory, onTmpfs)) {
                try (CommitLog log = CommitLog.open(LogDirectory.of(place))) {
                    log.beginRun(RUN_ID);
                    for (int number = 1; number <= 20; number++) {
                        append(log, number, new byte[number % 2 == 0 ? 300_000 + number : number]);
                    }
                }
                try (CommitLog log = CommitLog.open(LogDirectory.of(place))) {
                    assertThat(log.tail(RUN_ID, 0).locations()).hasSize(20);
                }
            }
        } finally {
            try (Stream<Path> files = Files.list(onTmpfs)) {
                for (Path file : files.toList()) {
                    Files.delete(file);
                }
            }
            Files.delete(onTmpfs);
        }
    }

    private Path file(int segment) {
        return directory.resolve("log-" + segment);
    }

    private List<Path> files() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> !file.endsWith("synced")).sorted().toList();
        }
    }

    private long totalBytes() throws IOException {
        return files().stream().mapToLong(CommitLogTest::size).sum();
    }

    private static long size(Path file) {
        try {
            return Files.size(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void tailReturnsEntriesAfterGivenNumber() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            for (long number = 5; number <= 9; number++) {
                append(log, number);
            }
        }
        LogTail tail = tail(RUN_ID, 6);
        assertThat(tail.entryNumbers()).containsExactly(7L, 8L, 9L);
        assertThat(tail.hasGap()).isFalse();
        assertThat(tail.read(8).array()).endsWith(bytes(8));
        assertThat(tail(RUN_ID, 9).entryNumbers()).isEmpty();
    }

    @Test
    void missingLogIsEmpty() throws IOException {
        assertThat(tail(RUN_ID, 0).entryNumbers()).isEmpty();

        assertThat(files()).isEmpty();
    }

    @Test
    void lastEntryTornAtAnyByteEndsLogWithoutGap() throws IOException {
        byte[] lastEntry = new byte[2 * Segment.PAGE_BYTES];
        new Random(1).nextBytes(lastEntry);
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1);
            append(log, 2);
            append(log, 3, lastEntry);
        }
        byte[] intact = Files.readAllBytes(file(0));
        int start = 2 * Segment.PAGE_BYTES;
        int end = start + EntryHeader.BYTES + lastEntry.length;
        for (int cut = start; cut < end; cut += cut < start + 100 || cut > end - 100 ? 1 : 97) {
            byte[] torn = intact.clone();
            Arrays.fill(torn, cut, end, (byte) 0);
            Files.write(file(0), torn);
            LogTail tail = tail(RUN_ID, 0);
            assertThat(tail.entryNumbers()).as("cut at %d", cut).containsExactly(1L, 2L);
            assertThat(tail.hasGap()).as("cut at %d", cut).isFalse();
        }
    }

    @Test
    void corruptEntryBeforeIntactEntryIsAGap() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1);
            append(log, 2);
            append(log, 3);
        }
        byte[] intact = Files.readAllBytes(file(0));
        for (int offset = 0; offset < EntryHeader.BYTES + bytes(2).length; offset++) {
            byte[] corrupted = intact.clone();
            corrupted[Segment.PAGE_BYTES + offset] ^= 4;
            Files.write(file(0), corrupted);
            LogTail tail = tail(RUN_ID, 0);
            assertThat(tail.entryNumbers()).as("byte %d", offset).containsExactly(1L, 3L);
            assertThat(tail.hasGap()).as("byte %d", offset).isTrue();
            assertThat(tail(RUN_ID, 2).hasGap())
                    .as("the corrupt entry precedes the tail")
                    .isFalse();
        }
    }

    @Test
    void corruptFirstEntryIsAGap() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1);
            append(log, 2);
        }
        byte[] corrupted = Files.readAllBytes(file(0));
        corrupted[EntryHeader.BYTES] ^= 1;
        Files.write(file(0), corrupted);
        assertThat(tail(RUN_ID, 0).hasGap()).isTrue();
    }

    @Test
    void releasedSegmentsAreReusedAndTheirOldEntriesIgnored() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            for (long number = 1; number <= 100; number++) {
                append(log, number, new byte[HALF_A_SEGMENT]);
                log.releaseUpTo(number - 3);
            }
            assertThat(files()).hasSizeLessThanOrEqualTo(4);
            append(log, 101);
        }
        assertThat(tail(RUN_ID, 97).entryNumbers()).containsExactly(98L, 99L, 100L, 101L);
        assertThat(tail(RUN_ID, 97).hasGap()).isFalse();
        assertThat(tail(RUN_ID, 101).entryNumbers()).isEmpty();
    }

    @Test
    void onlySegmentIsOverwrittenOnceReleased() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1, new byte[HALF_A_SEGMENT]);
            append(log, 2, new byte[HALF_A_SEGMENT]);
            log.releaseUpTo(2);
            append(log, 3);
            assertThat(files()).hasSize(1);
        }
        assertThat(tail(RUN_ID, 2).entryNumbers()).containsExactly(3L);
    }

    @Test
    void tailExcludesEntriesOfEarlierRun() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            for (long number = 1; number <= 5; number++) {
                append(log, number);
            }
        }
        try (CommitLog log = open(RUN_ID + 1)) {
            append(log, 3);
            assertThat(files()).hasSize(1);
        }
        assertThat(tail(RUN_ID + 1, 2).entryNumbers()).containsExactly(3L);
        assertThat(tail(RUN_ID + 1, 2).hasGap()).isFalse();
    }

    @Test
    void entryEmbeddedInValueIsIgnored() throws IOException {
        byte[] embeddedEntry;
        try (CommitLog log = open(RUN_ID)) {
            append(log, 2);
        }
        embeddedEntry = Arrays.copyOf(Files.readAllBytes(file(0)), Segment.PAGE_BYTES);
        Files.delete(file(0));
        byte[] value = new byte[3 * Segment.PAGE_BYTES];
        System.arraycopy(
                embeddedEntry,
                0,
                value,
                Segment.PAGE_BYTES - EntryHeader.BYTES,
                Segment.PAGE_BYTES);
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1, value);
        }
        assertThat(tail(RUN_ID, 0).entryNumbers()).as("only the outer entry").containsExactly(1L);
    }

    @Test
    void laterAttemptWinsWhenTwoEntriesHaveSameNumber() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1);
            append(log, 2, new byte[HALF_A_SEGMENT]);
        }
        byte[] firstAttempt = Files.readAllBytes(file(0));
        Files.delete(file(0));
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1);
            append(log, 2, new byte[HALF_A_SEGMENT]);
            append(log, 2);
        }
        Files.write(file(1), firstAttempt);
        assertThat(tail(RUN_ID, 0).read(2).array()).endsWith(bytes(2));
    }

    @Test
    void oversizedEntryGetsLargerSegmentThatIsReused() throws IOException {
        byte[] large = new byte[3 * (int) LogDirectory.SEGMENT_BYTES];
        large[large.length - 1] = 7;
        try (CommitLog log = open(RUN_ID)) {
            append(log, 1);
            append(log, 2, large);
            log.releaseUpTo(2);
            append(log, 3, large);
            append(log, 4);
            assertThat(files()).hasSize(2);
        }
        LogTail tail = tail(RUN_ID, 2);
        assertThat(tail.entryNumbers()).containsExactly(3L, 4L);
        assertThat(tail.read(3).array()).isEqualTo(large);
    }

    @Test
    void partiallyCreatedSegmentIsDeleted() throws IOException {
        Files.write(file(3), new byte[10_000]);
        try (CommitLog log = open(RUN_ID)) {
            assertThat(files()).isEmpty();
            append(log, 1);
        }
        assertThat(tail(RUN_ID, 0).entryNumbers()).containsExactly(1L);
    }

    @Test
    void raisedSpareLimitKeepsMoreSegments() throws IOException {
        long batchBytes = CommitLog.DEFAULT_SPARE_BYTES + 2 * LogDirectory.SEGMENT_BYTES;
        try (CommitLog log = open(RUN_ID)) {
            log.setMaxSpareBytes(batchBytes);
            long lastNumber = batchBytes / LogDirectory.SEGMENT_BYTES + 3;
            for (long number = 1; number <= lastNumber; number++) {
                append(log, number, new byte[2 * HALF_A_SEGMENT]);
            }
            log.releaseUpTo(lastNumber);
            assertThat(totalBytes()).isEqualTo(batchBytes + LogDirectory.SEGMENT_BYTES);
        }
    }

    @Test
    void entryBufferIsReusedUpToItsLimit() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            log.setMaxBufferBytes(4 << 20);

            log.beginEntry().zeros(3 << 20);
            assertThat(log.beginEntry().array().length).isGreaterThan(3 << 20);

            log.beginEntry().zeros(5 << 20);
            assertThat(log.beginEntry().array().length).isLessThan(1 << 20);
        }
    }

    @Test
    void spareSegmentsBeyondLimitAreDeleted() throws IOException {
        try (CommitLog log = open(RUN_ID)) {
            long lastNumber = 2 * CommitLog.DEFAULT_SPARE_BYTES / LogDirectory.SEGMENT_BYTES + 2;
            List<Long> sizes = new ArrayList<>();
            for (long number = 1; number <= lastNumber; number++) {
                append(log, number, new byte[2 * HALF_A_SEGMENT]);
                sizes.add(totalBytes());
            }
            assertThat(sizes.getLast()).isGreaterThan(2 * CommitLog.DEFAULT_SPARE_BYTES);
            log.releaseUpTo(lastNumber);
            assertThat(totalBytes())
                    .isEqualTo(CommitLog.DEFAULT_SPARE_BYTES + LogDirectory.SEGMENT_BYTES);
            append(log, lastNumber + 1);
        }
    }
}
