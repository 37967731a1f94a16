package coterie.storage.lmdb;

import coterie.storage.lmdb.file.OwnerOnly;
import coterie.storage.lmdb.file.StorageErrors;
import coterie.storage.lmdb.page.DataFile;
import coterie.storage.scan.ShardTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import org.lmdbjava.Dbi;
import org.lmdbjava.DbiFlags;
import org.lmdbjava.Env;
import org.lmdbjava.EnvFlags;
import org.lmdbjava.LmdbException;

/**
 * An open LMDB file, and all that describes it. A compaction replaces it as a whole.
 *
 * @param pageBytes the page size of the system that created the file, which may be another one
 */
record LmdbFile(
        Env<ByteBuffer> env,
        FileChannel channel,
        DataFile data,
        Map<ShardTable, Dbi<ByteBuffer>> tables,
        Dbi<ByteBuffer> catalogue,
        int pageBytes) {

    private static final int MAX_TABLES = 16;

    /**
     * Opens the file in a directory, and creates both if necessary.
     *
     * @throws IOException if LMDB cannot open its files
     */
    static LmdbFile open(Path directory, long mapBytes, int maxReaders) throws IOException {
        LockFile.allocate(Files.createDirectories(directory, OwnerOnly.DIRECTORY));
        Env<ByteBuffer> env = null;
        FileChannel channel = null;
        DataFile data = null;
        try {
            env =
                    Env.builder()
                            .mapSize(mapBytes)
                            .maxDbs(MAX_TABLES)
                            .maxReaders(maxReaders)
                            .filePermissions(OwnerOnly.FILE_MODE)
                            .flags(EnvFlags.MDB_NOTLS, EnvFlags.MDB_NORDAHEAD)
                            .open(directory);
            LockFile.detach(directory);
            data = new DataFile(directory.resolve(LmdbTables.FILE_NAME));
            channel = FileChannel.open(directory.resolve(LmdbTables.FILE_NAME));
            Map<ShardTable, Dbi<ByteBuffer>> tables = new EnumMap<>(ShardTable.class);
            for (ShardTable table : ShardTable.values()) {
                tables.put(
                        table,
                        env.dbiBuilder()
                                .name(table.tableName())
                                .nativeComparator()
                                .flags(DbiFlags.MDB_CREATE)
                                .open());
            }
            Dbi<ByteBuffer> catalogue = env.dbiBuilder().unnamed().nativeComparator().open();
            return new LmdbFile(env, channel, data, tables, catalogue, env.stat().pageSize);
        } catch (IOException | LmdbException e) {
            if (env != null) {
                env.close();
            }
            if (data != null) {
                data.close();
            }
            if (channel != null) {
                channel.close();
            }
            if (e instanceof LmdbException lmdbError) {
                StorageErrors.throwIfCorruption(lmdbError);
                throw new IOException(StorageErrors.reason(lmdbError), e);
            }
            throw e;
        }
    }

    Dbi<ByteBuffer> table(ShardTable table) {
        return Objects.requireNonNull(tables.get(table));
    }
}
