package coterie.features.strong.transaction;

import coterie.cluster.register.Version;
import coterie.ring.Key;
import coterie.ring.property.Fuzz;
import coterie.storage.version.Content;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("fuzzing")
class TransactionRecordFuzzTest {

    private static final Key KEY = Key.of("b", new byte[] {'k'});

    /**
     * Expects IllegalStateException: a stored record has passed its checksum, so invalid content
     * indicates a bug.
     */
    @Test
    void fuzzedRecordIsDecodedOrRejected() {
        TransactionRecord openRecord =
                new TransactionRecord(
                        1, new Version(3, 4), TransactionRecord.Undecided.OPEN, List.of(KEY, KEY));
        Fuzz.bytes(
                _ -> openRecord.encode().bytes(),
                bytes -> TransactionRecord.decode(new Content("", bytes)),
                IllegalStateException.class);
    }
}
