package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Holds a snapshot on its own thread, until it is closed or must be aborted. */
final class RunningBackup implements AutoCloseable {

    private final CompletableFuture<Boolean> taken = new CompletableFuture<>();
    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private volatile boolean isFinished;
    private volatile DirectorySnapshot.@Nullable Abort abort;

    RunningBackup(boolean givesWay, LmdbTestStore... stores) {
        Thread.ofPlatform()
                .daemon()
                .start(() -> {
                    try {
                        hold(givesWay, stores);
                        released.complete(true);
                    } catch (IOException | RuntimeException | AssertionError e) {
                        taken.completeExceptionally(e);
                        released.completeExceptionally(e);
                    }
                });
        taken.join();
    }

    private void hold(boolean givesWay, LmdbTestStore... stores) throws IOException {
        try (DirectorySnapshot snapshot =
                DirectorySnapshot.prepare(
                        stores[0].shard.directory(),
                        Stream.of(stores).map(store -> store.shard).toList())) {
            if (givesWay) {
                snapshot.giveWayToWrites();
            }
            snapshot.flush();
            taken.complete(true);
            Await.until(
                    "the backup ends",
                    () -> {
                        abort = snapshot.abort();
                        return abort != null || isFinished;
                    });
        }
    }

    DirectorySnapshot.@Nullable Abort abort() {
        return abort;
    }

    /** Replaces a value of 256 KiB, and flushes it, so that a backup holds its old pages. */
    static UpdateOutcome overwrite(LmdbTestStore store, String key) {
        Content value = new Content("a/b", new byte[256 << 10]);
        UpdateOutcome outcome = store.update(LmdbTestStore.key(key), LmdbTestStore.replace(value));
        store.flush();
        return outcome;
    }

    /** Overwrites one key with so many MiB, all of which must be accepted. */
    static void overwriteMebibytes(LmdbTestStore store, int mebibytes) {
        for (int i = 0; i < 4 * mebibytes; i++) {
            assertThat(overwrite(store, "k")).isInstanceOf(UpdateOutcome.Durable.class);
        }
    }

    @Override
    public void close() {
        isFinished = true;
        released.join();
    }
}
