package coterie.replication.repair;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.Event;
import coterie.cluster.shard.CorruptKeys;
import coterie.cluster.shard.ShardContext;
import coterie.cluster.status.Losses;
import coterie.replication.replica.CorruptRecords;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.row.RegisterRow;
import coterie.storage.scan.ScrubScan;
import coterie.storage.scan.ShardTable;
import coterie.storage.table.RowKeys;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Periodically reads every page and row, slowly, to detect corruption while the other replicas
 * still have the data. A record or register is recovered from them if it fails its checksum, or is
 * still unverified after an earlier failure. Rows without checksums get theirs after a pass has
 * found them consistent.
 *
 * <p>Each pass begins with the registers. Their repair trusts the digests in the saved Merkle
 * trees, so nothing else finds one that became corrupt while the node was stopped.
 *
 * <p>While clients keep the shard busy, the scrub runs only fast enough for one pass a day. If the
 * store is larger than memory, it competes with clients for the disk and the page cache.
 */
public final class Scrub {

    static final long MAX_BYTES_PER_SECOND = 4L << 20;

    /** The minimum read rate, unless the background budget is lower. */
    static final long MIN_BYTES_PER_SECOND = 128L << 10;

    /** The interval between the starts of two passes, unless a pass takes longer. */
    static final long DAY_NANOS = 86_400_000_000_000L;

    /**
     * The first pass checks the registers at once. It continues soon, to find corruption from the
     * node's downtime, but leaves time for other start-up work.
     */
    static final long MAX_INITIAL_DELAY_NANOS = 60_000_000_000L;

    private static final long SECOND_NANOS = 1_000_000_000L;

    /**
     * The pause before the scrub tries again to add checksums. It is long because the storage may
     * reject that for days, until an upgrade is final.
     */
    private static final long CHECKSUM_RETRY_NANOS = 10 * SECOND_NANOS;

    private final ShardContext shard;
    private final CorruptRecords corruptRecords;
    private final CorruptKeys corruptRegisters;
    private final CorruptKeys lostRegisters;

    /**
     * The key at which a pass begins to read the records, before it wraps around. Each start of the
     * node picks it at random, so that a node that restarts often still reaches all records.
     */
    private byte[] firstRecordKey = new byte[Short.BYTES];

    private @Nullable Pass currentPass;
    private Environment.@Nullable Timer nextPass;
    private volatile Progress progress = new Progress(false, 0, 0, 0);
    private volatile long passes;
    private volatile long finishedAtMillis;

    /**
     * @param untracked the corrupt rows that did not fit into their {@link CorruptKeys}
     */
    private record Progress(boolean isRunning, long rows, long corrupt, long untracked) {}

    /**
     * @param repairRegister starts the repair of a strong key
     */
    public Scrub(
            ShardContext shard,
            CorruptRecords corruptRecords,
            Consumer<Key> repairRegister,
            CorruptKeys lostRegisters) {
        this.lostRegisters = lostRegisters;
        this.shard = shard;
        this.corruptRecords = corruptRecords;
        this.corruptRegisters =
                new CorruptKeys(
                        shard.environment(),
                        (key, onWhole) ->
                                shard.engine()
                                        .readRegister(
                                                key,
                                                (_, row) -> {
                                                    if (row instanceof RegisterRow.Corrupt
                                                            && !lostRegisters.contains(key)) {
                                                        repairRegister.accept(key);
                                                    } else {
                                                        onWhole.run();
                                                    }
                                                }));
    }

    /** Starts the first pass. */
    public void start() {
        long pauseNanos = shard.environment().random().nextLong(MAX_INITIAL_DELAY_NANOS);
        int partitions = shard.rings().readRing().partitioner().partitions();
        firstRecordKey = RowKeys.partition(PartitionId.of(Math.floorMod(pauseNanos, partitions)));
        new Pass(false, pauseNanos).begin();
    }

    /** Replaces any running pass with one that only the background budget limits. */
    public void startUrgentPass() {
        new Pass(true, 0).begin();
    }

    private final class Pass {
        private final boolean isUrgent;
        private final long startNanos = shard.environment().nanos();
        private final long shardBytes = Math.max(1, shard.engine().statistics().usedBytes());
        private final Deque<ScrubScan> sections = new ArrayDeque<>();
        private long untracked;

        /** The wait before the first section that does not check registers. */
        private long delayNanos;

        Pass(boolean isUrgent, long delayNanos) {
            this.isUrgent = isUrgent;
            this.delayNanos = delayNanos;
        }

        void begin() {
            if (nextPass != null) {
                nextPass.cancel();
            }
            currentPass = this;
            progress = new Progress(true, 0, 0, progress.untracked());
            if (!shard.engine().hasAllChecksums()) {
                // Without checksums, rows are compared with the indexes, which reads pages in any
                // order. So the pages of all tables are validated first.
                addAllTables(ScrubScan.Action.CHECK_PAGES);
            }
            sections.add(new ScrubScan(ScrubScan.Action.CHECK_ROWS, ShardTable.REGISTERS));
            ScrubScan records = new ScrubScan(ScrubScan.Action.CHECK_ROWS, ShardTable.RECORDS);
            sections.add(records.continuedAt(firstRecordKey));
            ShardTable.CHECKSUMMED.stream()
                    .filter(table -> table != ShardTable.REGISTERS)
                    .forEach(table ->
                            sections.add(
                                    new ScrubScan(
                                            ScrubScan.Action.CHECK_ROWS,
                                            table,
                                            new byte[1],
                                            table == ShardTable.RECORDS ? firstRecordKey : null)));
            step();
        }

        private void addAllTables(ScrubScan.Action action) {
            ShardTable.CHECKSUMMED.forEach(table -> sections.add(new ScrubScan(action, table)));
        }

        private void step() {
            if (delayNanos > 0 && sections.getFirst().table() != ShardTable.REGISTERS) {
                schedule(delayNanos, this::step);
                delayNanos = 0;
                return;
            }
            if (sections.isEmpty() && progress.isRunning()) {
                finish();
            }
            if (!sections.isEmpty() && !shard.engine().isStopped()) {
                shard.engine()
                        .scan(
                                sections.getFirst(),
                                result -> {
                                    if (currentPass == this) {
                                        onStep(result);
                                    }
                                });
            }
        }

        private void onStep(ScrubScan.@Nullable Result result) {
            if (result == null) {
                schedule(progress.isRunning() ? SECOND_NANOS : CHECKSUM_RETRY_NANOS, this::step);
                return;
            }
            ScrubScan section = sections.removeFirst();
            if (result.next() != null && !Arrays.equals(result.next(), section.end())) {
                sections.addFirst(section.continuedAt(result.next()));
            }
            if (progress.isRunning()) {
                result.corruptKeys().forEach(key -> repair(section.table(), key));
                progress =
                        new Progress(
                                true,
                                progress.rows() + result.rows(),
                                progress.corrupt() + result.corruptKeys().size(),
                                Math.max(untracked, progress.untracked()));
            }
            boolean mayTakeADay =
                    shard.budget().isShardBusy()
                            && shard.engine().hasAllChecksums()
                            && progress.untracked() == 0;
            long pauseNanos =
                    isUrgent
                            ? 0
                            : pageDurationNanos(
                                    result.bytes(),
                                    mayTakeADay ? (double) result.bytes() / shardBytes : 0);
            schedule(Math.max(pauseNanos, shard.budget().spend(result.bytes())), this::step);
        }

        /**
         * Starts the repair of a corrupt record or register. A corrupt hint needs none here,
         * because hinted handoff replaces it with a pending repair.
         */
        private void repair(ShardTable table, Key key) {
            shard.recordEvent(Event.SCRUB_FOUND_CORRUPTION);
            if (table == ShardTable.RECORDS) {
                corruptRecords.recoverRecord(key);
                untracked += corruptRecords.track(key) ? 0 : 1;
            } else if (table == ShardTable.REGISTERS) {
                untracked += corruptRegisters.add(key) ? 0 : 1;
            }
        }

        @SuppressWarnings("NonAtomicVolatileUpdate") // only the shard's mailbox writes
        private void finish() {
            passes++;
            finishedAtMillis = shard.environment().wallMillis();
            progress = new Progress(false, progress.rows(), progress.corrupt(), untracked);
            long untilDueNanos = startNanos + DAY_NANOS - shard.environment().nanos();
            if (!shard.engine().hasAllChecksums()) {
                addAllTables(ScrubScan.Action.ADD_CHECKSUMS);
                untilDueNanos = DAY_NANOS;
            }
            nextPass =
                    schedule(
                            untracked > 0 ? MAX_INITIAL_DELAY_NANOS : Math.max(0, untilDueNanos),
                            () -> new Pass(false, 0).begin());
        }

        private Environment.Timer schedule(long delayNanos, Runnable task) {
            return shard.environment()
                    .schedule(
                            delayNanos,
                            () -> {
                                if (currentPass == this) {
                                    task.run();
                                }
                            });
        }
    }

    /**
     * Returns the time to spend on a page: its fraction of a day, limited by the minimum and
     * maximum rates.
     */
    static long pageDurationNanos(long bytes, double dayFraction) {
        return Math.clamp(
                (long) (dayFraction * DAY_NANOS),
                bytes * SECOND_NANOS / MAX_BYTES_PER_SECOND,
                bytes * SECOND_NANOS / MIN_BYTES_PER_SECOND);
    }

    /** Thread-safe. */
    public ScrubStatus status() {
        Progress current = progress;
        return new ScrubStatus(
                current.isRunning() && !shard.engine().isStopped(),
                passes,
                current.rows(),
                current.corrupt(),
                current.untracked() + corruptRegisters.count() + corruptRecords.unrepairedCount(),
                finishedAtMillis,
                shard.engine().hasAllChecksums(),
                corruptRecords
                        .losses()
                        .plus(
                                new Losses(
                                        lostRegisters.count(),
                                        List.of(),
                                        lostRegisters.names(),
                                        List.of())));
    }
}
