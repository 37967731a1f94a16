package coterie.benchmarks.load.workload;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class LruContextCacheTest {

    @Test
    void cacheReturnsLatestContextOfKey() {
        ContextCache contexts = new ClientContexts(3, 10).forClient(0);
        assertThat(contexts.get(1)).isNull();
        contexts.put(1, "first");
        contexts.put(1, "second");
        assertThat(contexts.get(1)).isEqualTo("second");
    }

    @Test
    void fullCacheEvictsLeastRecentlyUsedKey() {
        ContextCache contexts = new ClientContexts(3, 2).forClient(0);
        contexts.put(0, "a");
        contexts.put(1, "b");
        assertThat(contexts.get(0)).isEqualTo("a");
        contexts.put(2, "c");
        assertThat(contexts.get(0)).isEqualTo("a");
        assertThat(contexts.get(1)).isNull();
        assertThat(contexts.get(2)).isEqualTo("c");
    }

    @Test
    void clientCachesStartWithPreloadedContextsAndAreIndependent() {
        ClientContexts contexts = new ClientContexts(1, 2);
        Workload preload = contexts.preloadWorkload(4, false, key -> key).forClient();
        ClientOperation read = Objects.requireNonNull(preload.next());
        assertThat(read).isEqualTo(ClientOperation.read(0));
        preload.onResponse(read, new ServerResponse(200, 4, "loaded", null));
        contexts.forClient(1).put(0, "own");
        assertThat(contexts.forClient(0).get(0)).isEqualTo("loaded");
        assertThat(contexts.forClient(1).get(0)).isEqualTo("own");
    }

    @Test
    void sharedCacheNeverEvicts() {
        ClientContexts contexts = new ClientContexts(3, 1);
        contexts.shared().put(0, "a");
        contexts.shared().put(1, "b");
        contexts.shared().put(0, "c");
        assertThat(contexts.shared().get(0)).isEqualTo("c");
        assertThat(contexts.shared().get(1)).isEqualTo("b");
        assertThat(contexts.shared().get(2)).isNull();
    }
}
