package coterie.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import coterie.storage.binary.Output;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests the log's mark, and which segments it reuses and deletes, without any file. */
final class CommitLogRulesTest {

    private static final long RUN = 7;
    private static final int PAGE = Segment.PAGE_BYTES;

    private final MemoryStore store = new MemoryStore();

    /** Stores only the pages that are written, so that a test can afford large segments. */
    private static final class MemoryStore implements SegmentStore, MarkStore {
        final SortedMap<Integer, MemorySegment> segments = new TreeMap<>();
        long segmentBytes = 2 * PAGE;
        byte[] mark = {};
        byte[] syncedMark = {};
        boolean rejectsMarks;
        int openFiles;

        @Override
        public long segmentBytes() {
            return segmentBytes;
        }

        @Override
        public List<Segment> open() {
            return List.copyOf(segments.values());
        }

        @Override
        public Segment create(int index, long bytes) {
            openFiles++;
            MemorySegment segment = new MemorySegment(this, index, bytes, new TreeMap<>());
            assertThat(segments.put(index, segment)).isNull();
            return segment;
        }

        @Override
        public MarkStore openMark() {
            openFiles++;
            return this;
        }

        @Override
        public byte[] read() {
            return mark;
        }

        @Override
        public void write(byte[] bytes) throws IOException {
            if (rejectsMarks) {
                throw new IOException("the disk is full");
            }
            mark = bytes;
        }

        @Override
        public void sync() {
            syncedMark = mark;
        }

        @Override
        public void close() {
            openFiles--;
        }
    }

    private record MemorySegment(
            MemoryStore store, int index, long sizeBytes, SortedMap<Long, byte[]> pages)
            implements Segment {

        @Override
        public void write(byte[] entry, int length, long offset) {
            assertThat(offset + length).isLessThanOrEqualTo(sizeBytes);
            for (int from = 0; from < length; from += PAGE) {
                pages.put(offset + from, Arrays.copyOfRange(entry, from, from + PAGE));
            }
        }

        @Override
        public ByteBuffer read(long offset, int length) {
            ByteBuffer all = ByteBuffer.allocate((int) sizeBytes);
            pages.forEach((at, page) -> all.put(at.intValue(), page));
            return all.slice((int) offset, length);
        }

        @Override
        public void sync() {}

        @Override
        public void delete() {
            store.segments.remove(index);
        }

        @Override
        public void close() {
            store.openFiles--;
        }
    }

    private CommitLog reopen() throws IOException {
        return CommitLog.open(store);
    }

    private CommitLog begin(long run) throws IOException {
        CommitLog log = reopen();
        log.beginRun(run);
        return log;
    }

    private static void buffer(CommitLog log, int pages) {
        log.beginEntry().bytes(new byte[pages * PAGE - EntryHeader.BYTES]);
    }

    private static void append(CommitLog log, int pages, long... numbers) throws IOException {
        for (long number : numbers) {
            buffer(log, pages);
            log.reserveSpace();
            log.append(number);
        }
    }

    private void createSpareSegments(int count, long bytes) {
        store.segmentBytes = bytes;
        IntStream.range(0, count).forEach(index -> store.create(index, bytes));
    }

    @Test
    void markFollowsAppendsAndReleasesButOnlyAResetSyncsIt() throws IOException {
        CommitLog log = begin(RUN);

        log.resetMark(4, false);
        append(log, 1, 5, 6);
        assertThat(reopen().markAtStart()).isEqualTo(new LogMark(6, 4, false));
        log.releaseUpTo(5);

        assertThat(reopen().markAtStart()).isEqualTo(new LogMark(6, 5, false));
        assertThat(LogMark.decode(store.syncedMark)).isEqualTo(new LogMark(4, 4, false));
    }

    @Test
    void eitherAMarkOrASegmentShowsAnEarlierRun() throws IOException {
        assertThat(reopen().wasUsed()).isFalse();
        reopen().resetMark(0, false);
        assertThat(reopen().wasUsed()).isTrue();

        store.mark = new byte[0];
        store.rejectsMarks = true;
        append(begin(RUN), 1, 1);
        assertThat(reopen().markAtStart()).isNull();
        assertThat(reopen().wasUsed()).isTrue();
    }

    @Test
    void singleCopyRecordsAreRememberedForTheRunAndByTheMark() throws IOException {
        CommitLog log = begin(RUN);
        assertThat(log.hasSingleCopyRecords()).isFalse();
        log.resetMark(0, false);
        assertThat(log.hasHadSingleCopyRecords()).isFalse();
        assertThat(reopen().hasSingleCopyRecords()).isFalse();

        log.resetMark(0, true);
        log.setHasSingleCopyRecords(false);

        assertThat(log.hasHadSingleCopyRecords()).isTrue();
        assertThat(reopen().hasSingleCopyRecords()).isTrue();
    }

    @Test
    void runContinuesANumberOnlyIfItIsTheOnlyOneAndHasNoGap() throws IOException {
        append(begin(RUN), 1, 1, 3, 4, 5);
        assertThat(reopen().runThatContinues(0)).isZero();
        assertThat(reopen().runThatContinues(2)).isEqualTo(RUN);
        assertThat(reopen().runThatContinues(5)).isZero();

        append(begin(RUN + 1), 2, 5);

        assertThat(reopen().runThatContinues(3)).isEqualTo(RUN);
        assertThat(reopen().runThatContinues(4)).isZero();
    }

    @Test
    void segmentIsReusedOnlyOnceAllItsEntriesAreReleased() throws IOException {
        CommitLog log = begin(RUN);
        append(log, 1, 1, 2, 3, 4);
        log.releaseUpTo(1);
        append(log, 1, 5, 6);
        log.releaseUpTo(2);
        append(log, 1, 7);

        assertThat(store.segments).hasSize(3);
        assertThat(reopen().tail(RUN, 2).entryNumbers()).containsExactly(3L, 4L, 5L, 6L, 7L);
    }

    @Test
    void growthIsTheSpaceThatTheEntryWouldAllocate() throws IOException {
        CommitLog log = begin(RUN);
        append(log, 1, 1);
        assertThat(log.growthBytes()).isZero();
        buffer(log, 2);
        assertThat(log.growthBytes()).isEqualTo(2 * PAGE);

        log.releaseUpTo(1);
        assertThat(log.growthBytes()).isZero();
        buffer(log, 3);
        assertThat(log.growthBytes()).isEqualTo(4 * PAGE);
    }

    @Test
    void newRunDeletesPartialSegmentsAndReusesTheOthers() throws IOException {
        append(begin(RUN), 2, 1);
        store.create(1, PAGE);
        CommitLog log = reopen();
        assertThat(log.tail(RUN, 0).entryNumbers()).containsExactly(1L);

        log.beginRun(RUN + 1);
        assertThatIllegalStateException().isThrownBy(() -> log.append(2));
        append(log, 2, 2);

        assertThat(store.segments).containsOnlyKeys(0);
    }

    @Test
    void replayKeepsTheSegmentsOfItsTail() throws IOException {
        append(begin(RUN), 2, 1, 2);
        CommitLog log = reopen();

        assertThat(log.tail(RUN, 1).entryNumbers()).containsExactly(2L);
        append(log, 2, 3, 4);

        assertThat(reopen().tail(RUN, 0).entryNumbers()).containsExactly(2L);
    }

    @Test
    void entryWithinAnotherEntryIsIgnored() throws IOException {
        CommitLog log = begin(RUN);
        append(log, 1, 2);
        byte[] page = store.segments.get(0).pages().get(0L);
        store.segments.clear();
        log = begin(RUN);

        Output entry = log.beginEntry();
        entry.zeros(PAGE - EntryHeader.BYTES);
        entry.bytes(page);
        log.reserveSpace();
        log.append(1);

        assertThat(reopen().tail(RUN, 0).entryNumbers()).containsExactly(1L);
    }

    @Test
    void entryIsPaddedWithZerosInsteadOfEarlierBytes() throws IOException {
        CommitLog log = begin(RUN);
        byte[] earlier = new byte[100];
        Arrays.fill(earlier, (byte) 1);
        log.beginEntry().bytes(earlier);

        log.beginEntry().u8(9);
        log.reserveSpace();

        assertThat(log.append(1)).isEqualTo(PAGE);
        assertThat(reopen().tail(RUN, 0).read(1)).isEqualTo(ByteBuffer.wrap(new byte[] {9}));
        assertThat(store.segments.get(0).read(EntryHeader.BYTES + 1, 99))
                .isEqualTo(ByteBuffer.allocate(99));
    }

    @Test
    void onlyALargeEntryBufferIsDiscarded() throws IOException {
        CommitLog log = begin(RUN);
        Output buffer = log.beginEntry();
        assertThat(log.beginEntry()).isSameAs(buffer);

        buffer.zeros(2 << 20);

        assertThat(log.beginEntry()).isNotSameAs(buffer);
    }

    @Test
    void releaseAndAFullDiskDeleteSpareSegmentsBeyondTheirLimits() throws IOException {
        createSpareSegments(6, CommitLog.DEFAULT_SPARE_BYTES / 2);
        CommitLog log = begin(RUN);
        log.setMaxSpareBytes(2 * CommitLog.DEFAULT_SPARE_BYTES);
        append(log, 1, 1);

        log.releaseUpTo(1);
        assertThat(store.segments).containsOnlyKeys(0, 1, 2, 3, 4);
        assertThat(log.freeDiskSpace()).isTrue();
        assertThat(store.segments).containsOnlyKeys(0, 1, 2);
        assertThat(log.freeDiskSpace()).isFalse();
    }

    @Test
    void trimSparesTheCurrentSegment() throws IOException {
        CommitLog log = begin(RUN);
        append(log, 2, 1);
        store.segmentBytes = 2 * CommitLog.IDLE_SPARE_BYTES;
        append(log, 1, 2);
        log.releaseUpTo(2);
        assertThat(log.canTrimSpareSegments()).isFalse();
        log.trimSpareSegments();
        assertThat(store.segments).containsOnlyKeys(0, 1);
    }

    @Test
    void trimDeletesOnlyReleasedSegments() throws IOException {
        store.segmentBytes = CommitLog.IDLE_SPARE_BYTES + PAGE;
        append(begin(RUN), 1, 1);
        CommitLog log = reopen();
        assertThat(log.tail(RUN, 0).entryNumbers()).containsExactly(1L);
        assertThat(log.canTrimSpareSegments()).isFalse();
        log.trimSpareSegments();
        assertThat(store.segments).containsOnlyKeys(0);

        log.releaseUpTo(1);
        assertThat(log.canTrimSpareSegments()).isTrue();
        log.trimSpareSegments();
        assertThat(store.segments).isEmpty();
    }

    @Test
    void closeClosesEveryFile() throws IOException {
        try (CommitLog log = begin(RUN)) {
            append(log, 2, 1, 2);
        }

        assertThat(store.openFiles).isZero();
    }
}
