package coterie.http.keys.body;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.api.KeyWrite;
import coterie.http.edge.Expiry;
import coterie.http.protocol.Json;
import coterie.storage.row.RecordLookup;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DotSource;
import coterie.storage.update.RemovalPolicy;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class RestoreBodyTest {

    private record Dots(long incarnation, AtomicLong counter) implements DotSource {
        @Override
        public long lastCounter() {
            return counter.get();
        }

        @Override
        public long nextCounter() {
            return counter.incrementAndGet();
        }

        @Override
        public void renewIncarnation() {}
    }

    private static KeyWrite.Restore parse(Map<String, Object> value) {
        return RestoreBody.parse(Json.bytes(List.of(value)), 1, Expiry::expiresAtMillis);
    }

    private static Siblings restoreAt(int replica, String map) {
        CoordinatedWrite.Restore write =
                new CoordinatedWrite.Restore(
                        parse(Map.of("map", map.getBytes(UTF_8))).values(),
                        2_000,
                        CausalContext.EMPTY,
                        CausalContext.EMPTY,
                        1_100,
                        3,
                        1_000,
                        RemovalPolicy.LOCAL);
        return ((Change.Store)
                        write.apply(
                                RecordLookup.Missing.MISSING, new Dots(replica, new AtomicLong())))
                .record()
                .siblings();
    }

    @Test
    void aMapThatTwoReplicasRestoreCountsOnceAndExpires() {
        String map = "{\"counters\":{\"c\":7},\"flags\":[\"f\"]}";
        Siblings merged = restoreAt(1, map).merge(restoreAt(2, map));

        assertThat(MapDocument.clientView(merged.visibleAt(1_999, false)).values())
                .map(Sibling::value)
                .containsExactly(new Content(MapDocument.CONTENT_TYPE, map.getBytes(UTF_8), 2_000));
        assertThat(merged.visibleAt(2_000, false).isAbsent()).isTrue();
    }

    @Test
    void aKeyMustFitIntoOneMessage() {
        int limit = RestoreBody.maxRecordBytes(1);
        assertThat(parse(Map.of("contentType", "a", "base64", new byte[limit - 41])).values())
                .hasSize(1);
        assertThatThrownBy(() -> parse(Map.of("contentType", "a", "base64", new byte[limit - 40])))
                .hasMessageContaining("the record size limit of " + limit + " bytes");
    }
}
