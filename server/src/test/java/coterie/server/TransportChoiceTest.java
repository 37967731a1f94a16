package coterie.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.IoHandlerFactory;
import io.vertx.core.Vertx;
import io.vertx.core.transport.Transport;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class TransportChoiceTest {

    /** Like io_uring without enough locked memory, it fails only when an event loop is created. */
    private static final class FailingTransport implements Transport {

        @Override
        public String name() {
            return "failing";
        }

        @Override
        public boolean available() {
            return true;
        }

        @Override
        public @Nullable Throwable unavailabilityCause() {
            return null;
        }

        @Override
        public io.vertx.core.spi.transport.Transport implementation() {
            IoHandlerFactory factory =
                    _ -> {
                        throw new RuntimeException("failed to allocate memory for the ring");
                    };
            Class<io.vertx.core.spi.transport.Transport> type =
                    io.vertx.core.spi.transport.Transport.class;
            return type.cast(
                    Proxy.newProxyInstance(
                            type.getClassLoader(), new Class<?>[] {type}, (_, _, _) -> factory));
        }
    }

    @Test
    void aTransportThatFailsIsReplacedByNio() {
        Vertx vertx = EventLoops.vertx(2, new FailingTransport());
        try {
            assertThat(AcceptNotifyingTransport.of(vertx).name()).isEqualTo("nio");
            assertThat(
                            vertx.createNetServer()
                                    .connectHandler(_ -> {})
                                    .listen(0, "127.0.0.1")
                                    .await()
                                    .actualPort())
                    .isPositive();
        } finally {
            vertx.close().await();
        }
    }
}
