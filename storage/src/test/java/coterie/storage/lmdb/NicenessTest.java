package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.core.runtime.StorageSettings;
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

    private static final int MAX_NICENESS = 19;

    /** The 19th field of proc_pid_stat(5), which is the 17th after the thread's name. */
    private static int currentThreadNiceness() throws IOException {
        String stat = Files.readString(Path.of("/proc/thread-self/stat"));
        return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[16]);
    }

    @Test
    void onlyCallingThreadGetsLowerPriority()
            throws IOException, ExecutionException, InterruptedException {
        int initialNiceness = currentThreadNiceness();
        FutureTask<Integer> loweredNiceness =
                new FutureTask<>(() -> {
                    Niceness.lowerThreadPriority();
                    return currentThreadNiceness();
                });
        Thread.ofPlatform().start(loweredNiceness);

        assertThat(loweredNiceness.get())
                .isEqualTo(Math.min(MAX_NICENESS, initialNiceness + Niceness.BACKGROUND_NICENESS));
        assertThat(currentThreadNiceness()).isEqualTo(initialNiceness);
    }

    @Test
    void flushThreadRunsAtLowerPriority(@TempDir Path directory)
            throws IOException, ExecutionException, InterruptedException {
        try (LmdbTestStore store =
                new LmdbTestStore(directory, StorageSettings.defaults(1), new Random(1))) {
            FutureTask<Integer> flushThreadNiceness =
                    new FutureTask<>(NicenessTest::currentThreadNiceness);
            store.shard.threads().runOnCommitThread(flushThreadNiceness);

            assertThat(flushThreadNiceness.get())
                    .isEqualTo(
                            Math.min(
                                    MAX_NICENESS,
                                    currentThreadNiceness() + Niceness.BACKGROUND_NICENESS));
        }
    }
}
