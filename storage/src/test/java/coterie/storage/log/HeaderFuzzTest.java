package coterie.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Fuzz;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("fuzzing")
class HeaderFuzzTest {
    @Test
    void aDamagedEntryNeverPassesForAnother() {
        Header header = new Header(8, 1, 2, 3);
        Output entry = new Output();
        entry.zeros(Header.BYTES);
        entry.u64(4);
        header.complete(entry);
        Fuzz.bytes(
                _ -> entry.toBytes(),
                bytes -> {
                    if (Header.read(ByteBuffer.wrap(bytes), 0) != null) {
                        assertThat(bytes).startsWith(entry.toBytes());
                    }
                });
    }
}
