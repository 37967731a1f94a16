package coterie.server;

import io.netty.util.concurrent.EventExecutorGroup;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.transport.Transport;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the Vert.x instance that provides a node's event loops. */
final class EventLoops {

    private static final Logger LOG = LoggerFactory.getLogger(EventLoops.class);

    static {
        // Vert.x's resolver reads /etc/hosts only once and ignores nsswitch.conf. The system
        // resolver also sees names that are added or changed later.
        System.setProperty("vertx.disableDnsResolver", "true");
        // Otherwise io_uring accepts connections faster than they can be limited, and one that was
        // already reset has no remote address.
        System.setProperty("io.netty.iouring.acceptMultiShotEnabled", "false");
    }

    private EventLoops() {}

    /** Uses io_uring where the host allows it, because that takes fewer system calls. */
    static Vertx vertx(int loops) {
        return vertx(loops, Transport.IO_URING);
    }

    /** Uses NIO if the preferred transport is absent or fails. */
    static Vertx vertx(int loops, @Nullable Transport preferred) {
        if (preferred != null && preferred.available()) {
            try {
                return create(loops, preferred);
            } catch (IllegalStateException e) {
                // Some kernels count the queues of io_uring against the limit for locked memory.
                LOG.info(
                        "using NIO, because {} failed: {}",
                        preferred.name(),
                        String.valueOf(e.getCause()));
            }
        }
        return create(loops, Transport.NIO);
    }

    /** Creates a minimal instance, without a file cache and with few worker threads. */
    private static Vertx create(int loops, Transport transport) {
        VertxOptions options =
                new VertxOptions()
                        .setEventLoopPoolSize(loops)
                        .setWorkerPoolSize(2)
                        .setInternalBlockingPoolSize(2)
                        .setFileSystemOptions(
                                new FileSystemOptions()
                                        .setFileCachingEnabled(false)
                                        .setClassPathResolvingEnabled(false));
        return Vertx.builder()
                .with(options)
                .withTransport(new AcceptNotifyingTransport(transport))
                .build();
    }

    static int count(Vertx vertx) {
        EventExecutorGroup group = VertxInternals.eventLoops(vertx);
        int count = 0;
        for (var _ : group) {
            count++;
        }
        return count;
    }

    /**
     * Creates executors of one thread each, which starts with the first task and ends with Vert.x.
     */
    static Supplier<Executor> serialWorkers(Vertx vertx, String name) {
        AtomicInteger count = new AtomicInteger();
        return () -> {
            WorkerExecutor worker =
                    vertx.createSharedWorkerExecutor(name + "-" + count.getAndIncrement(), 1);
            return task -> {
                try {
                    var _ = worker.executeBlocking(Executors.callable(task), false);
                } catch (RejectedExecutionException _) {
                    // The node is stopping: Vert.x ends its workers before its event loops.
                }
            };
        };
    }
}
