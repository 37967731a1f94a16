package coterie.storage.core.write;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.storage.MapWrites;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.update.MapWrite;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.List;
import org.junit.jupiter.api.Test;

class IdSpaceWarningsTest {
    @Test
    void warningsAreLimitedAndEndWhenTheMapShrinksOrIsIdle() {
        MapEntry entry = MapEntry.counter("n", "i".repeat(40), 1);
        MapWrite write =
                MapWrites.of(
                        new MapUpdate(List.of(entry), List.of(), List.of(), 10),
                        Siblings.NONE,
                        null,
                        0,
                        3,
                        0,
                        256);
        Dot dot = new Dot(new Actor(1, 1), 1);
        Siblings nearlyFull =
                Siblings.of(
                        CausalContext.EMPTY.withAllUpTo(dot),
                        List.of(new Sibling(dot, 0, entry.toContent())));
        IdSpaceWarnings warnings = new IdSpaceWarnings();
        for (int i = 0; i <= IdSpaceWarnings.MAX_MAPS; i++) {
            assertThat(warnings.onUpdate(Key.of("b" + i, new byte[1]), write, nearlyFull, 0))
                    .isEqualTo(i < IdSpaceWarnings.MAX_MAPS);
        }

        warnings.onStored(Key.of("b0", new byte[1]), Siblings.NONE);

        assertThat(warnings.keys(IdSpaceWarnings.MAX_IDLE_MILLIS))
                .hasSize(IdSpaceWarnings.MAX_MAPS - 1);
        assertThat(warnings.keys(IdSpaceWarnings.MAX_IDLE_MILLIS + 1)).isEmpty();
    }
}
