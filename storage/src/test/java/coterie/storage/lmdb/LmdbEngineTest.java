package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.storage.core.runtime.StorageSettings;
import coterie.storage.row.RecordLookup;
import coterie.storage.scan.Listing;
import coterie.storage.scan.Page;
import coterie.storage.scan.Scan;
import coterie.storage.update.Change;
import coterie.storage.update.UpdateOutcome;
import coterie.storage.version.Content;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LmdbEngineTest {

    private static final StorageSettings SETTINGS = StorageSettings.defaults(1).withReserveBytes(0);

    @TempDir Path directory;

    private LmdbTestStore open() throws IOException {
        return new LmdbTestStore(directory, SETTINGS, new Random(7));
    }

    @Test
    void writtenValueIsReadableBeforeAndAfterRestart() throws IOException {
        Key key = LmdbTestStore.key("apple");
        try (LmdbTestStore store = open()) {
            assertThat(store.read(key)).isEqualTo(RecordLookup.Missing.MISSING);
            assertThat(store.update(key, LmdbTestStore.put("red")))
                    .isInstanceOf(UpdateOutcome.Durable.class);
            assertThat(textOf(store.read(key))).isEqualTo("red");
        }
        try (LmdbTestStore store = open()) {
            assertThat(textOf(store.read(key))).isEqualTo("red");
        }
    }

    @Test
    void manyUpdatesShareTransactionsAndKeepTheirOrder() throws IOException {
        try (LmdbTestStore store = open()) {
            List<CompletableFuture<UpdateOutcome>> outcomes = new ArrayList<>();
            for (int i = 0; i < 1_000; i++) {
                outcomes.add(
                        store.updateAsync(
                                LmdbTestStore.key("k" + i % 10), LmdbTestStore.put("v" + i)));
            }
            long lastCounter = 0;
            for (CompletableFuture<UpdateOutcome> outcome : outcomes) {
                UpdateOutcome.Durable durable = (UpdateOutcome.Durable) outcome.join();
                if (durable.change() instanceof Change.Store stored) {
                    long counter =
                            stored.record()
                                    .siblings()
                                    .context()
                                    .greatestCounterOf(store.engine.incarnation());
                    assertThat(counter).isGreaterThan(lastCounter);
                    lastCounter = counter;
                }
            }
            assertThat(store.engine.statistics().commits()).isLessThan(500);
            assertThat(store.engine.statistics().keys()).isEqualTo(10);
        }
    }

    @Test
    void scansAndListingsResumeAcrossPages() throws IOException {
        try (LmdbTestStore store = open()) {
            for (int i = 0; i < 50; i++) {
                store.update(
                        LmdbTestStore.key(String.format(Locale.ROOT, "k%02d", i)),
                        LmdbTestStore.put("v"));
            }
            store.update(LmdbTestStore.key("k07"), LmdbTestStore.delete());
            List<String> listed = new ArrayList<>();
            int scanned = 0;
            for (var partition : LmdbTestStore.PARTITIONER.all()) {
                Key after = null;
                do {
                    Page<Scan.Entry, Key> page = store.scan(new Scan(partition, after, 3, 1 << 20));
                    scanned += page.entries().size();
                    after = page.resumeAfter();
                } while (after != null);
                byte[] afterKey = null;
                do {
                    Page<byte[], byte[]> page =
                            store.scan(new Listing(partition, "shop", bytes("k"), afterKey, 2));
                    page.entries()
                            .forEach(key -> listed.add(new String(key, StandardCharsets.UTF_8)));
                    afterKey = page.resumeAfter();
                } while (afterKey != null);
            }
            assertThat(scanned).isEqualTo(50);
            assertThat(listed).hasSize(49).doesNotHaveDuplicates().doesNotContain("k07");
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String textOf(RecordLookup lookup) {
        Content content = (Content) lookup.siblings().values().getFirst().value();
        return new String(content.bytes(), StandardCharsets.UTF_8);
    }
}
