package coterie.server;

import io.netty.util.concurrent.EventExecutorGroup;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.WorkerExecutor;
import io.vertx.core.file.FileSystemOptions;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** Creates the Vert.x instance that provides a node's event loops. */
final class EventLoops {

    static {
        // Vert.x's resolver reads /etc/hosts only once and ignores nsswitch.conf. The system
        // resolver also sees names that are added or changed later.
        System.setProperty("vertx.disableDnsResolver", "true");
    }

    private EventLoops() {}

    /** Creates a minimal instance, without a file cache and with few worker threads. */
    static Vertx vertx(int loops) {
        VertxOptions options =
                new VertxOptions()
                        .setEventLoopPoolSize(loops)
                        .setWorkerPoolSize(2)
                        .setInternalBlockingPoolSize(2)
                        .setFileSystemOptions(
                                new FileSystemOptions()
                                        .setFileCachingEnabled(false)
                                        .setClassPathResolvingEnabled(false));
        return Vertx.builder().with(options).withTransport(new AcceptNotifyingTransport()).build();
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
