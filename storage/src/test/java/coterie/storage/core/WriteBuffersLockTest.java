package coterie.storage.core;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import coterie.storage.core.memtable.WriteBuffers;
import coterie.storage.core.tables.KeyedHash;
import coterie.storage.core.tables.WouldBlockException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

class WriteBuffersLockTest {

    @Test
    void eventLoopDoesNotWaitForAWriterThatKeepsItsLock() {
        WriteBuffers buffers = new WriteBuffers(true, 0, new KeyedHash(1));
        Supplier<String> read = () -> buffers.readAtomicallyOnEventLoop(() -> "value");

        buffers.apply(() ->
                assertThat(CompletableFuture.supplyAsync(read))
                        .failsWithin(Await.LIMIT)
                        .withThrowableThat()
                        .withCauseInstanceOf(WouldBlockException.class));

        assertThat(read.get()).isEqualTo("value");
    }
}
