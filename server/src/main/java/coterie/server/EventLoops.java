package coterie.server;

import io.netty.util.concurrent.EventExecutorGroup;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.internal.VertxInternal;

/** Creates the Vert.x instance that provides a node's event loops. */
final class EventLoops {

    static {
        // Vert.x's own resolver reads /etc/hosts once, and knows nothing of nsswitch.conf. The
        // system's sees names that come later, or change.
        System.setProperty("vertx.disableDnsResolver", "true");
    }

    private EventLoops() {}

    /** A Vert.x of so many event loops, and little else: no file cache, few workers. */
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
        EventExecutorGroup group = ((VertxInternal) vertx).nettyEventLoopGroup();
        int count = 0;
        for (var _ : group) {
            count++;
        }
        return count;
    }
}
