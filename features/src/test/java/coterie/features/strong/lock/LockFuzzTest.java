package coterie.features.strong.lock;

import coterie.ring.property.Fuzz;
import coterie.storage.binary.MalformedException;
import coterie.storage.version.Content;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("fuzzing")
class LockFuzzTest {

    @Test
    void fuzzedLockStateIsDecodedOrRejected() {
        LockState state = new LockState(300, true, "owner", Duration.ofSeconds(10), 1);
        Fuzz.bytes(
                _ -> state.encode().bytes(),
                bytes -> LockState.decode(new Content("", bytes)),
                MalformedException.class);
    }
}
