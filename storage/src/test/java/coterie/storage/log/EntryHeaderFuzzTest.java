package coterie.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.property.Fuzz;
import coterie.storage.binary.Output;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("fuzzing")
class EntryHeaderFuzzTest {
    @Test
    void corruptEntryIsNeverAccepted() {
        EntryHeader header = new EntryHeader(8, 1, 2, 3);
        Output entry = new Output();
        entry.zeros(EntryHeader.BYTES);
        entry.u64(4);
        header.writeTo(entry);
        Fuzz.bytes(
                _ -> entry.toBytes(),
                bytes -> {
                    if (EntryHeader.read(ByteBuffer.wrap(bytes), 0) != null) {
                        assertThat(bytes).startsWith(entry.toBytes());
                    }
                });
    }
}
