package coterie.storage.core;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.Page;
import coterie.storage.Scan;
import coterie.storage.codec.Input;
import coterie.storage.codec.MalformedException;
import coterie.storage.codec.Output;
import coterie.storage.codec.TreeCodec;
import coterie.storage.codec.TreeCodec.Dated;
import coterie.storage.core.SortedTables.Reader;
import coterie.storage.core.UpdateQueue.TreeTask;
import coterie.storage.merkle.Rehash;
import coterie.storage.merkle.TreeView;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Loads, stores and queries the Merkle trees of one shard. Only the writer calls it, between
 * commits, so the trees always reflect the last commit and need no lock.
 */
final class ShardTrees {

    /** The most requests that are answered between two commits. */
    static final int MAX_ANSWERS = 64;

    private final Tables tables;
    private final Partitioner partitioner;
    private final EngineRuntime host;
    private final TreeUpdater upkeep;

    private ShardTrees(
            Tables tables, Partitioner partitioner, TreeUpdater upkeep, EngineRuntime host) {
        this.tables = tables;
        this.partitioner = partitioner;
        this.upkeep = upkeep;
        this.host = host;
    }

    /**
     * The trees after a start: trusted where the shutdown before it was clean and stored them, or
     * where there are no records.
     *
     * @param found the state that the start found
     */
    static ShardTrees load(
            Tables tables, Partitioner partitioner, ShardState found, EngineRuntime host) {
        boolean empty = tables.fill(Reader.WRITER).records() == 0;
        TreeUpdater upkeep = new TreeUpdater(partitioner, empty);
        ShardTrees trees = new ShardTrees(tables, partitioner, upkeep, host);
        if (found.clean()) {
            tables.readTrees().forEach((key, row) -> trees.load(key, row, found.commits()));
        }
        return trees;
    }

    /** What cannot be read is computed again, as after a crash. */
    private void load(byte[] key, ByteBuffer row, long commits) {
        try {
            int partition = new Input(key).u16();
            Dated stored = TreeCodec.decode(row);
            if (stored.commit() != commits
                    || partition >= partitioner.partitions()
                    || !upkeep.restore(PartitionId.of(partition), stored.image())) {
                throw new MalformedException("trees of another commit or another shape");
            }
        } catch (MalformedException e) {
            host.log().log(System.Logger.Level.WARNING, "the saved Merkle trees cannot be used", e);
        }
    }

    /** The group is synced. */
    void committed(WriteBatch group) {
        tables.reports().drain(upkeep);
        for (WriteBatch.Entry entry : group.entries()) {
            WriteBatch.Before before = entry.before();
            upkeep.changed(entry.key(), before.counted(), before.damaged(), entry.record());
        }
    }

    /**
     * Answers what is asked, all of it or until updates wait. A step of a rehash is the last answer
     * of a turn.
     *
     * @param commit the number of the last commit
     * @param synced what lies over the tables of that and the commits before it
     */
    void answer(UpdateQueue queue, long commit, OverlayStack synced) {
        boolean proceed = true;
        for (int left = MAX_ANSWERS; proceed && left > 0; left--) {
            TreeTask request = queue.request();
            tables.reports().drain(upkeep);
            switch (request) {
                case null -> proceed = false;
                case TreeTask.OfTree(var query, var listener) -> {
                    TreeView view = upkeep.view(query, commit);
                    host.post(() -> listener.accept(view));
                }
                case TreeTask.OfRehash(var rehash, var listener) -> {
                    Rehash.Step step = upkeep.rehash(rehash, scan -> read(scan, synced));
                    host.post(() -> listener.accept(step));
                    proceed = false;
                }
            }
        }
    }

    /** Nobody is left to answer: whoever waits is told so. */
    void reject(UpdateQueue queue) {
        for (TreeTask left = queue.request(); left != null; left = queue.request()) {
            Consumer<?> listener = left.listener();
            host.post(() -> listener.accept(null));
        }
    }

    /**
     * What a clean shutdown stores.
     *
     * @param commit the number of its commit
     */
    SortedMap<byte[], byte[]> rows(long commit) {
        tables.reports().drain(upkeep);
        SortedMap<byte[], byte[]> rows = new TreeMap<>(Arrays::compareUnsigned);
        for (PartitionId partition : partitioner.all()) {
            Output key = new Output();
            key.u16(partition.value());
            Output row = new Output();
            TreeCodec.encode(row, new Dated(commit, upkeep.image(partition)));
            rows.put(key.toBytes(), row.toBytes());
        }
        return rows;
    }

    private Page<Scan.Entry, Key> read(Scan scan, OverlayStack synced) {
        try (ReadView view = tables.writing().renew()) {
            return new PageReader(synced, view).records(scan);
        }
    }
}
