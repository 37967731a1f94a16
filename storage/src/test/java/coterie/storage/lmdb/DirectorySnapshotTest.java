package coterie.storage.lmdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.ClusterId;
import coterie.ring.NodeId;
import coterie.ring.Partitioner;
import coterie.storage.ShardTable;
import coterie.storage.UpdateOutcome;
import coterie.storage.binary.Output;
import coterie.storage.core.Engine;
import coterie.storage.core.StorageSettings;
import coterie.storage.version.Content;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectorySnapshotTest {

    private static final ClusterId CLUSTER = new ClusterId("00000000000000aa");
    private static final NodeId NODE = new NodeId("n1");

    /** The backup of a shard with incarnation 7 that was shut down cleanly and had lost no data. */
    static byte[] shardBackup() {
        byte[] state =
                ByteBuffer.allocate(34)
                        .putLong(7)
                        .putLong(2)
                        .put((byte) 1)
                        .putLong(3)
                        .put((byte) 0)
                        .putLong(4)
                        .array();
        CRC32C checksum = new CRC32C();
        checksum.update(state);
        Output out = new Output();
        out.u8(ShardTable.SHARD.number());
        out.u16(5);
        out.bytes("state".getBytes(UTF_8));
        out.u32(5 + state.length);
        out.u8(3);
        out.u32((int) checksum.getValue());
        out.bytes(state);
        out.u8(255);
        return out.toBytes();
    }

    @Test
    void snapshotGivesWayBeforeWritesRunOutOfSpace(@TempDir Path path) throws IOException {
        long limit = 32L << 20;
        StorageSettings settings =
                StorageSettings.defaults(1).withReserveBytes(0).withMapSize(limit, limit);
        try (LmdbTestStore store = new LmdbTestStore(path, settings, new Random(1))) {
            overwrite(store);
            int rounds = 0;
            try (DirectorySnapshot snapshot =
                    DirectorySnapshot.prepare(path, List.of(store.shard))) {
                snapshot.flush();
                for (; !snapshot.isBlockingShard(); rounds++) {
                    overwrite(store);
                }
            }
            long endBytes = store.shard.tables().endBytes();
            assertThat(endBytes).isBetween(limit / 2, limit * 3 / 4);

            for (int round = 0; round < 2 * rounds; round++) {
                overwrite(store);
            }
            assertThat(store.shard.tables().endBytes()).isLessThan(endBytes + limit / 8);
        }
    }

    private static void overwrite(LmdbTestStore store) {
        Content value = new Content("a/b", new byte[1 << 20]);
        assertThat(store.update(LmdbTestStore.key("k"), LmdbTestStore.replace(value)))
                .isInstanceOf(UpdateOutcome.Durable.class);
        store.flush();
    }

    @Test
    void restoredShardHasNewIncarnationAndReportsPossibleDataLoss(@TempDir Path path)
            throws IOException {
        try (LockedDirectory lockedDirectory = LockedDirectory.acquire(path)) {
            lockedDirectory.restoreShard(0, new ByteArrayInputStream(shardBackup()), true);
            lockedDirectory.writeLabel(CLUSTER, NODE, 1, 2);
        }
        DataDirectory directory =
                DataDirectory.open(path, CLUSTER, NODE, StorageSettings.defaults(1));
        try {
            Engine engine = directory.openShard(0, new Partitioner(1), Runnable::run);
            assertThat(engine.incarnation()).isNotEqualTo(7);
            assertThat(engine.mayHaveLostData()).isTrue();
        } finally {
            directory.simulateCrash();
        }
    }
}
