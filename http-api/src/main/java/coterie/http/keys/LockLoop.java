package coterie.http.keys;

import coterie.cluster.api.StrongKeys;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.features.strong.lock.LockOutcome;
import coterie.features.strong.lock.LockPort;
import coterie.features.strong.lock.LockRequest;
import coterie.features.strong.lock.Locks;
import coterie.vertx.VertxInternals;
import io.netty.channel.EventLoop;
import io.vertx.core.Vertx;
import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;

/** The event loop that executes a node's lock requests. Requests may come from any thread. */
public final class LockLoop {

    private final EventLoop loop;
    private final Locks locks;

    public LockLoop(Vertx vertx, StrongKeys keys, Supplier<ClusterMetadata> metadata) {
        this.loop = VertxInternals.newEventLoop(vertx);
        this.locks = new Locks(new Port(loop, keys, metadata));
    }

    /** See {@link Locks#request}. Both callbacks run on the event loop. */
    public void request(
            LockRequest request,
            long timeoutNanos,
            BooleanSupplier isClientConnected,
            Consumer<LockOutcome> listener) {
        loop.execute(() -> locks.request(request, timeoutNanos, isClientConnected, listener));
    }

    private static final class Port implements LockPort {

        private final EventLoop loop;
        private final StrongKeys keys;
        private final Supplier<ClusterMetadata> metadata;
        private final RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());

        Port(EventLoop loop, StrongKeys keys, Supplier<ClusterMetadata> metadata) {
            this.loop = loop;
            this.keys = keys;
            this.metadata = metadata;
        }

        @Override
        public long fencingFloor() {
            return metadata.get().strong().fencingFloor();
        }

        @Override
        public boolean hasProvisionalFencingFloor() {
            return metadata.get().hasProvisionalFencingFloor();
        }

        /**
         * This clock may stop while the machine is suspended, which is safe: locks only expire
         * later.
         */
        @Override
        public long nanos() {
            return System.nanoTime();
        }

        @Override
        public RandomGenerator random() {
            return random;
        }

        @Override
        public void schedule(long delayNanos, Runnable task) {
            var _ = loop.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
        }

        @Override
        public void execute(StrongRequest request, Consumer<StrongOutcome> listener) {
            keys.execute(request, outcome -> loop.execute(() -> listener.accept(outcome)));
        }
    }
}
