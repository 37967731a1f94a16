package coterie.server.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a node's metadata log survives restarts. */
class MetadataLogFileTest {

    private static final NodeId N1 = new NodeId("n1");

    @TempDir private Path directory;
    private DurableFile file;

    @BeforeEach
    void open() {
        file = new DurableFile(directory, "agreement");
    }

    private static MetadataLogFile.Content initialContent(int port, long incarnation) {
        return new MetadataLogFile.Content(
                new TreeMap<>(Map.of(N1, new HostPort("h", port))),
                DurableState.fresh(Snapshot.EMPTY, incarnation));
    }

    /** Reads the file as a starting node does, and initializes it if it is missing or corrupt. */
    private MetadataLogFile.Content readOrInitialize(MetadataLogFile.Content initial)
            throws StartException {
        MetadataLogFile.Content stored = MetadataLogFile.read(file);
        if (stored == null) {
            MetadataLogFile.initialize(file, initial);
        }
        return stored == null ? initial : stored;
    }

    @Test
    void laterStartsKeepContentOfFirstStart() throws Exception {
        MetadataLogFile.Content first = readOrInitialize(initialContent(1, 5));
        assertThat(first).isEqualTo(initialContent(1, 5));
        assertThat(readOrInitialize(initialContent(2, 6))).isEqualTo(first);
    }

    @Test
    void savedStateIsReadBackWithInitialMembers() throws Exception {
        MetadataLogFile.Content first = readOrInitialize(initialContent(1, 5));
        CountDownLatch durable = new CountDownLatch(1);
        MetadataLogFile store = new MetadataLogFile(file, first, Runnable::run);
        LogState later = first.state().with(new StateWrite.Enrolled());
        store.save(DurableStateCodec.encode(later), durable::countDown);
        durable.await();
        assertThat(readOrInitialize(initialContent(2, 6)))
                .isEqualTo(new MetadataLogFile.Content(first.initialMembers(), later));
    }

    @Test
    void aStateIsNotSavedUntilTheWriteBeforeItHasSucceeded() throws Exception {
        MetadataLogFile.Content first = readOrInitialize(initialContent(1, 5));
        LogState later = first.state().with(new StateWrite.Enrolled());
        List<Long> sizes = new CopyOnWriteArrayList<>();
        CountDownLatch durable = new CountDownLatch(1);
        Files.delete(directory.resolve("agreement"));
        FileStateStore.Write failsOnce =
                () -> {
                    sizes.add(directory.resolve("agreement").toFile().length());
                    if (sizes.size() == 1) {
                        throw new IOException("the disk is full");
                    }
                };

        new MetadataLogFile(file, first, Runnable::run)
                .saveAfter(failsOnce, DurableStateCodec.encode(later), durable::countDown);

        durable.await();
        assertThat(sizes).containsExactly(0L, 0L);
        assertThat(readOrInitialize(first).state()).isEqualTo(later);
    }

    @Test
    void abandonedFileIsNotWritten() throws Exception {
        MetadataLogFile.Content first = readOrInitialize(initialContent(1, 5));
        MetadataLogFile store = new MetadataLogFile(file, first, Runnable::run);
        store.abandon();
        store.save(
                DurableStateCodec.encode(first.state().with(new StateWrite.Enrolled())),
                () -> {
                    throw new IllegalStateException("an abandoned save must not complete");
                });
        assertThat(readOrInitialize(initialContent(2, 6))).isEqualTo(first);
    }

    @Test
    void corruptFileIsReinitializedWithNewIncarnation() throws Exception {
        readOrInitialize(initialContent(1, 5));
        Path path = directory.resolve("agreement");
        byte[] bytes = Files.readAllBytes(path);
        bytes[bytes.length - 1] ^= 1;
        Files.write(path, bytes);
        assertThat(readOrInitialize(initialContent(1, 6))).isEqualTo(initialContent(1, 6));
        assertThat(readOrInitialize(initialContent(1, 7))).isEqualTo(initialContent(1, 6));
    }

    @Test
    void aFileOfANewerVersionIsRejectedAndKept() throws IOException {
        file.write(new byte[] {2, 0});
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> readOrInitialize(initialContent(1, 5)))
                .withMessageContaining("format 2");
        assertThat(file.read())
                .isInstanceOfSatisfying(
                        DurableFile.Intact.class,
                        intact -> assertThat(intact.bytes()).containsExactly(2, 0));
    }
}
