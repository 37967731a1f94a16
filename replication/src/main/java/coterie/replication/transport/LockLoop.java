package coterie.replication.transport;

import coterie.replication.api.StrongKeys;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.strong.lock.LockOutcome;
import coterie.replication.strong.lock.LockPort;
import coterie.replication.strong.lock.LockRequest;
import coterie.replication.strong.lock.Locks;
import io.netty.channel.EventLoop;
import io.vertx.core.Vertx;
import io.vertx.core.internal.VertxInternal;
import java.security.SecureRandom;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** The event loop on which a node's locks are seen to. Requests come from any thread. */
public final class LockLoop {

    private final EventLoop loop;
    private final Locks locks;

    public LockLoop(Vertx vertx, StrongKeys keys) {
        this.loop = ((VertxInternal) vertx).createEventLoopContext().nettyEventLoop();
        this.locks = new Locks(new Port(loop, keys));
    }

    /** As {@link Locks#request}; the two functions are called on the loop. */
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
        private final RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());

        Port(EventLoop loop, StrongKeys keys) {
            this.loop = loop;
            this.keys = keys;
        }

        /** Where it stands still while the machine sleeps, others only wait longer for a lock. */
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
