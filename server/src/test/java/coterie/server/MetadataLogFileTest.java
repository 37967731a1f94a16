package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.StateWrite;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.membership.paxos.DurableStateCodec;
import coterie.ring.NodeId;
import coterie.storage.lmdb.DurableFile;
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
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a node knows of the agreement, across restarts. */
@Timeout(60)
class MetadataLogFileTest {

    private static final NodeId N1 = new NodeId("n1");

    @TempDir private Path directory;
    private DurableFile file;

    @BeforeEach
    void open() {
        file = new DurableFile(directory, "agreement");
    }

    private static MetadataLogFile.Content beginning(int port, long incarnation) {
        return new MetadataLogFile.Content(
                new TreeMap<>(Map.of(N1, new HostPort("h", port))),
                DurableState.fresh(Snapshot.NOTHING, incarnation));
    }

    /** What a node finds at its start, if it began so where there is nothing to find. */
    private MetadataLogFile.Content found(MetadataLogFile.Content beginning) throws StartException {
        MetadataLogFile.Content found = MetadataLogFile.find(file);
        if (found == null) {
            MetadataLogFile.begin(file, beginning);
        }
        return found == null ? beginning : found;
    }

    @Test
    void theFirstStartCountsWhateverLaterOnesAreGiven() throws Exception {
        MetadataLogFile.Content first = found(beginning(1, 5));
        assertThat(first).isEqualTo(beginning(1, 5));
        assertThat(found(beginning(2, 6))).isEqualTo(first);
    }

    @Test
    void whatIsSavedIsFoundAgainWithTheInitialMembers() throws Exception {
        MetadataLogFile.Content first = found(beginning(1, 5));
        CountDownLatch durable = new CountDownLatch(1);
        MetadataLogFile store = new MetadataLogFile(file, first, Runnable::run);
        LogState later = first.state().with(new StateWrite.Enrolled());
        store.save(DurableStateCodec.encode(later), durable::countDown);
        durable.await();
        assertThat(found(beginning(2, 6)))
                .isEqualTo(new MetadataLogFile.Content(first.initialMembers(), later));
    }

    @Test
    void aStateIsNotSavedUntilTheWriteBeforeItHasSucceeded() throws Exception {
        MetadataLogFile.Content first = found(beginning(1, 5));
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
        assertThat(found(first).state()).isEqualTo(later);
    }

    @Test
    void nothingIsWrittenOnceItIsAbandoned() throws Exception {
        MetadataLogFile.Content first = found(beginning(1, 5));
        MetadataLogFile store = new MetadataLogFile(file, first, Runnable::run);
        store.abandon();
        store.save(
                DurableStateCodec.encode(first.state().with(new StateWrite.Enrolled())),
                () -> {
                    throw new IllegalStateException("it cannot be durable");
                });
        assertThat(found(beginning(2, 6))).isEqualTo(first);
    }

    @Test
    void aDamagedFileBeginsAnewUnderANewIncarnation() throws Exception {
        found(beginning(1, 5));
        Path path = directory.resolve("agreement");
        byte[] bytes = Files.readAllBytes(path);
        bytes[bytes.length - 1] ^= 1;
        Files.write(path, bytes);
        assertThat(found(beginning(1, 6))).isEqualTo(beginning(1, 6));
        assertThat(found(beginning(1, 7))).isEqualTo(beginning(1, 6));
    }

    @Test
    void aFileOfANewerVersionIsRejectedAndKept() throws IOException {
        file.write(new byte[] {2, 0});
        assertThatExceptionOfType(StartException.class)
                .isThrownBy(() -> found(beginning(1, 5)))
                .withMessageContaining("format 2");
        assertThat(file.read())
                .isInstanceOfSatisfying(
                        DurableFile.Sound.class,
                        sound -> assertThat(sound.bytes()).containsExactly(2, 0));
    }
}
