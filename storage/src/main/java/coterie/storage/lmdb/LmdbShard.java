package coterie.storage.lmdb;

import coterie.ring.Partitioner;
import coterie.storage.Mailbox;
import coterie.storage.ShardCorruption;
import coterie.storage.core.Engine;
import coterie.storage.core.runtime.DiskSpace;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.core.tables.CorruptShardException;
import coterie.storage.lmdb.file.SegmentFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/** A storage engine with its threads, backed by LMDB and a commit log in one directory. */
record LmdbShard(
        Engine engine,
        LmdbTables tables,
        ShardThreads threads,
        Path directory,
        StorageSettings settings,
        DiskSpace diskSpace) {

    private static final Duration FLUSH_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration FLUSH_POLL_INTERVAL = Duration.ofMillis(5);

    /**
     * Opens the shard in an existing directory, and starts its threads.
     *
     * @param settings the storage settings, with the hint limit already reduced to this shard's
     *     share
     * @param writerPermits limits how many of the node's writer threads work at once
     * @param wallMillis this node's wall clock
     * @param random generates incarnations, so it must be neither predictable nor repeatable
     * @throws CorruptShardException if the shard is beyond repair
     */
    static LmdbShard open(
            Path directory,
            DiskSpace diskSpace,
            Partitioner partitioner,
            Mailbox mailbox,
            StorageSettings settings,
            Semaphore writerPermits,
            LongSupplier wallMillis,
            RandomGenerator random)
            throws IOException {
        String name = directory.getFileName().toString();
        Compaction.deleteLeftovers(directory);
        FileSalvage.cleanUp(directory);
        StartCounter starts = new StartCounter(directory);
        int failedStarts = starts.beginStart();
        boolean isSuspect = failedStarts >= StartCounter.MAX_FAILED_STARTS;
        LmdbTables tables;
        try {
            StartupCheck.run(directory, isSuspect);
            tables = LmdbTables.open(directory, settings);
        } catch (IOException | RuntimeException e) {
            starts.cancelStart(failedStarts);
            throw e;
        }
        Prefetcher prefetcher = new Prefetcher(name, tables, mailbox);
        ShardThreads threads =
                new ShardThreads(directory, mailbox, writerPermits, wallMillis, random, prefetcher);
        try {

            tables.setValidatesWrites(failedStarts > 0);
            Engine engine =
                    Engine.open(
                            new Engine.Disk(
                                    tables,
                                    SegmentFile.inDirectory(directory),
                                    diskSpace,
                                    isSuspect,
                                    Files.exists(
                                            directory.resolveSibling(
                                                    DataDirectory.RUN_HISTORY_FILE_NAME))),
                            threads,
                            partitioner,
                            settings);
            tables.setValidatesWrites(false);
            starts.onStarted();
            threads.setCorruptionListener(starts::onCorruption);
            threads.start(engine.writer());
            return new LmdbShard(engine, tables, threads, directory, settings, diskSpace);
        } catch (IOException | RuntimeException e) {
            if (e instanceof CorruptShardException) {
                starts.onCorruption();
            } else if (e instanceof IOException || e instanceof UncheckedIOException) {
                starts.cancelStart(failedStarts);
            }
            threads.abandon();
            tables.close();
            throw e;
        }
    }

    /** Blocks until the flushes are done. */
    static void awaitFlushes(List<Engine.Flush> flushes) throws IOException {
        long deadline = System.nanoTime() + FLUSH_TIMEOUT.toNanos();
        for (Engine.Flush flush : flushes) {
            while (!flush.isDone()) {
                if (System.nanoTime() - deadline > 0) {
                    throw new IOException(
                            "a shard cannot store its commit log: its disk is full or has failed");
                }
                LockSupport.parkNanos(FLUSH_POLL_INTERVAL.toNanos());
            }
        }
    }

    void requireIntact() throws IOException {
        ShardCorruption corruption = engine.corruption();
        if (corruption != null) {
            throw new IOException("a shard is corrupt: " + corruption.problem());
        }
        if (engine.isStopped()) {
            throw new IOException("a shard has stopped after a disk error");
        }
    }

    Compaction startCompaction() throws IOException {
        requireIntact();
        // Flush first, because LMDB still holds values whose deletes are only in the commit log.
        try (Engine.Flush flush = engine.flush()) {
            awaitFlushes(List.of(flush));
        }
        return new Compaction(tables, directory, settings, diskSpace);
    }

    /**
     * Simulates a killed process: drops queued updates, and does not record a clean shutdown.
     * Returns once the shard's files are closed.
     */
    void simulateCrash() {
        threads.simulateCrash();
        close();
    }

    /** Returns once the shard's files are closed. May be repeated. */
    void close() {
        engine.close(() -> {});
        threads.join();
    }
}
