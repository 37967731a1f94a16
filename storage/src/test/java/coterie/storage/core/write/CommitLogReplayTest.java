package coterie.storage.core.write;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.ring.PartitionId;
import coterie.storage.EngineHarness;
import coterie.storage.EngineProbe;
import coterie.storage.PendingRepairChange;
import coterie.storage.core.Engine;
import coterie.storage.core.SimulatedHarness;
import coterie.storage.core.runtime.Durability;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.core.tables.ShardState;
import coterie.storage.core.tables.SortedTables;
import coterie.storage.core.tables.TableUsage;
import coterie.storage.core.tables.Tables;
import coterie.storage.core.tables.TreeUpdater;
import coterie.storage.log.CommitLog;
import coterie.storage.log.Segment;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeView;
import coterie.storage.row.RegisterDigester;
import coterie.storage.scan.ShardTable;
import coterie.storage.testkit.SimulatedLog;
import coterie.storage.testkit.SimulatedSpace;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.version.Content;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests a commit log replay that takes several transactions, and may itself be interrupted by a
 * crash.
 */
class CommitLogReplayTest {
    private static final int KEYS = 4_000;
    private static final int ROUNDS = 3;
    private static final long MEMTABLE_BYTES = 16 << 20;

    private final SimulatedHarness shard =
            new SimulatedHarness(
                    new EngineHarness.Bounds(KEYS, 1L << 30, 0),
                    Durability.SYNC,
                    MEMTABLE_BYTES,
                    1);
    private int durableCount;
    private int commits;
    private TreeUpdater trees;
    private long maxLogBytes = Long.MAX_VALUE;

    /**
     * Tables that fail after {@code maxCommits} commits, and report a full disk while the log
     * exceeds {@code maxLogBytes}.
     */
    private final class FailingTables implements SortedTables {
        private final SortedTables tables;
        private final int maxCommits;

        FailingTables(SortedTables tables, int maxCommits) {
            this.tables = tables;
            this.maxCommits = maxCommits;
        }

        @Override
        public void commit(Consumer<Transaction> changes) throws IOException {
            if (commits == maxCommits) {
                throw new IOException("simulated crash");
            }
            if (logBytes() > maxLogBytes) {
                throw new SimulatedSpace.FullException();
            }
            commits++;
            tables.commit(changes);
        }

        @Override
        public View view(Reader reader) {
            return tables.view(reader);
        }

        @Override
        public TableUsage usage() {
            return tables.usage();
        }

        @Override
        public long endBytes() {
            return tables.endBytes();
        }

        @Override
        public long mapBytes() {
            return tables.mapBytes();
        }

        @Override
        public void close() {
            tables.close();
        }
    }

    @BeforeEach
    void writeEachKeySeveralTimesWithoutFlushing() {
        shard.engine()
                .updatePendingRepairs(
                        new PendingRepairChange.AcknowledgeLostWrites(List.of()), () -> {});
        shard.restart();
        for (int round = 0; round < ROUNDS; round++) {
            durableCount = 0;
            for (int i = 0; i < KEYS; i++) {
                Content value = new Content("a/b", new byte[1]);
                shard.engine()
                        .update(
                                EngineProbe.key("k" + i),
                                new CoordinatedWrite(null, value, 0, 3, EngineProbe.LIMITS),
                                _ -> durableCount++);
            }
            shard.runUntil(() -> durableCount == KEYS);
        }
        assertThat(shard.disk().table(ShardTable.RECORDS)).isEmpty();
    }

    private Engine.Disk disk() {
        return shard.disk().open(StorageSettings.defaults(1));
    }

    private long logBytes() throws IOException {
        return disk().log().open().stream().mapToLong(Segment::sizeBytes).sum();
    }

    private ShardState recover(long memtableBytes, int maxCommits) throws IOException {
        commits = 0;
        Engine.Disk disk = disk();
        System.Logger log = System.getLogger("test");
        CommitLogReplay replay =
                new CommitLogReplay(
                        new Tables(new FailingTables(disk.tables(), maxCommits), log),
                        CommitLog.open(disk.log()),
                        disk.space(),
                        EngineHarness.PARTITIONER,
                        memtableBytes,
                        new KeyedHash(1),
                        RegisterDigester.OF_CONTENT,
                        log);
        ShardState state = replay.recover();
        trees = replay.trees().records();
        return state;
    }

    @Test
    void replayStoresEachRowOnceInBoundedTransactions() throws IOException {
        assertThat(recover(MEMTABLE_BYTES, Integer.MAX_VALUE).mayHaveLostData()).isFalse();

        // Each record and its listing row count as one page each.
        // A further commit stores the state.
        long chunks = Math.ceilDiv(2L * KEYS * Tables.PAGE_BYTES, CommitLogReplay.MAX_BATCH_BYTES);
        assertThat((long) commits).isBetween(chunks + 1, chunks + 2);
        shard.disk().checkRecovered();
    }

    @ParameterizedTest
    @CsvSource({"16777216, 1", "16777216, 2", "100000, 1", "100000, 2", "100000, 5"})
    void interruptedReplaySucceedsAtTheNextStart(long memtableBytes, int maxCommits)
            throws IOException {
        Tables tables = new Tables(disk().tables(), System.getLogger("test"));
        ShardState before = tables.readState();
        assertThatThrownBy(() -> recover(memtableBytes, maxCommits))
                .isInstanceOf(IOException.class);
        assertThat(tables.readState()).isEqualTo(before);

        assertThat(recover(memtableBytes, Integer.MAX_VALUE).mayHaveLostData()).isFalse();
        assertThat(shard.disk().table(ShardTable.RECORDS)).hasSize(KEYS);
        for (PartitionId partition : EngineHarness.PARTITIONER.all()) {
            List<TreeView> beforeCrash = new ArrayList<>();
            shard.engine().readTreeNode(TreeQuery.root(partition, 1), beforeCrash::add);
            shard.runUntil(() -> !beforeCrash.isEmpty());
            assertThat(trees.view(TreeQuery.root(partition, 1), beforeCrash.getFirst().commit()))
                    .isEqualTo(beforeCrash.getFirst());
        }
        shard.disk().checkRecovered();
    }

    @Test
    void replayOnAFullDiskDeletesOnlySpareLogSegments() throws IOException {
        long neededBytes = logBytes();
        for (int index = -3; index < 0; index++) {
            disk().log().create(index, CommitLog.DEFAULT_SPARE_BYTES / 2);
        }
        maxLogBytes = neededBytes + CommitLog.DEFAULT_SPARE_BYTES;

        assertThatThrownBy(() -> recover(100_000, 2)).hasMessage("simulated crash");

        assertThat(recover(MEMTABLE_BYTES, Integer.MAX_VALUE).mayHaveLostData()).isFalse();
        shard.disk().checkRecovered();
    }

    /** After a process is killed, its last entry may exist only in the page cache. */
    @Test
    void replayWritesNothingUntilTheLogIsSynced() {
        ((SimulatedLog) disk().log()).failSyncs();

        assertThatThrownBy(() -> recover(100_000, Integer.MAX_VALUE))
                .hasMessage("the log cannot be synced");
        assertThat(commits).isZero();
    }

    @Test
    void losingTheLogAfterAPartialReplayIsDetectedAsDataLoss() throws IOException {
        assertThatThrownBy(() -> recover(MEMTABLE_BYTES, 2)).isInstanceOf(IOException.class);
        for (Segment segment : disk().log().open()) {
            segment.delete();
        }

        assertThat(recover(MEMTABLE_BYTES, Integer.MAX_VALUE).mayHaveLostData()).isTrue();
    }
}
