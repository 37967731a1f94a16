package coterie.storage.lmdb;

import coterie.storage.core.Engine;
import coterie.storage.core.ShardCopy;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * A point-in-time snapshot of each shard of a running node, including everything synced before it.
 * While it is open, LMDB cannot reuse pages, so its files grow with each write. A single thread
 * opens, reads and closes it.
 */
public final class DirectorySnapshot implements AutoCloseable {

    private final List<LmdbView> views = new ArrayList<>();

    /** They stay open, since each further transaction would leave pages of its own. */
    private final List<Engine.Flush> begun;

    private final List<LmdbTables> reserved = new ArrayList<>();

    private DirectorySnapshot(List<LmdbShard> shards) {
        begun = new ArrayList<>(shards.stream().map(shard -> shard.engine().flush()).toList());
    }

    static DirectorySnapshot of(Path directory, List<LmdbShard> shards) throws IOException {
        DirectorySnapshot image = new DirectorySnapshot(shards);
        try {
            for (LmdbShard shard : shards) {
                image.reserved.add(shard.tables());
                shard.tables()
                        .beginBackup(
                                Math.min(
                                        directory.toFile().getUsableSpace(),
                                        Math.max(1L << 36, shard.tables().endBytes())));
            }
            LmdbShard.await(image.begun);
            for (LmdbShard shard : shards) {
                shard.tables().imaging().open();
                image.views.add(shard.tables().imaging());
            }
            return image;
        } catch (IOException | RuntimeException e) {
            image.close();
            throw e;
        }
    }

    public int shards() {
        return views.size();
    }

    /** Whether a shard waits for the image to be closed; whoever reads it is to give up then. */
    public boolean isInTheWay() {
        return views.stream().anyMatch(LmdbView::isInTheWay);
    }

    public void write(int shard, OutputStream out) throws IOException {
        ShardCopy.write(views.get(shard), out);
    }

    @Override
    public void close() {
        views.forEach(LmdbView::close);
        begun.forEach(Engine.Flush::close);
        begun.clear();
        reserved.forEach(LmdbTables::endBackup);
        reserved.clear();
    }
}
