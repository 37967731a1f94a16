package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.core.StorageSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@EnabledOnOs(OS.LINUX)
final class NicenessTest {

    private static final int NICEST = 19;

    /** The 19th field of proc_pid_stat(5), which is the 17th after the thread's name. */
    private static int ofThisThread() throws IOException {
        String stat = Files.readString(Path.of("/proc/thread-self/stat"));
        return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[16]);
    }

    @Test
    void onlyTheCallingThreadYields() throws IOException, ExecutionException, InterruptedException {
        int usual = ofThisThread();
        FutureTask<Integer> yielded =
                new FutureTask<>(() -> {
                    Niceness.yieldToClients();
                    return ofThisThread();
                });
        Thread.ofPlatform().start(yielded);

        assertThat(yielded.get()).isEqualTo(Math.min(NICEST, usual + Niceness.BACKGROUND));
        assertThat(ofThisThread()).isEqualTo(usual);
    }

    @Test
    void aShardsDrainYields(@TempDir Path directory)
            throws IOException, ExecutionException, InterruptedException {
        try (Shop shop = new Shop(directory, StorageSettings.defaults(1), new Random(1))) {
            FutureTask<Integer> ofDrain = new FutureTask<>(NicenessTest::ofThisThread);
            shop.shard.threads().beforeCommits(ofDrain);

            assertThat(ofDrain.get())
                    .isEqualTo(Math.min(NICEST, ofThisThread() + Niceness.BACKGROUND));
        }
    }
}
