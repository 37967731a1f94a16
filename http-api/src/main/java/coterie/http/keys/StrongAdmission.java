package coterie.http.keys;

import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.Problem;
import coterie.http.edge.RequestFilter;
import coterie.replication.api.Failure;
import coterie.replication.membership.metadata.Grant;
import coterie.replication.strong.lock.FencingTokenValidator;
import coterie.replication.strong.lock.LockName;
import coterie.replication.strong.register.FencingToken;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Admits a request to strong keys once its event loop has capacity, and its fencing token is known
 * to have been issued by its lock.
 */
public record StrongAdmission(AdmissionControl admission, FencingTokenValidator tokens) {

    /**
     * As {@link AdmissionControl#enter}; {@code begin} may be called on any thread.
     *
     * @param failed hears why the lock could not be read
     */
    void enter(
            HttpExchange exchange,
            long timeoutNanos,
            @Nullable BodyReader body,
            @Nullable FencingToken fence,
            Consumer<Failure> failed,
            LongConsumer begin) {
        if (fence == null) {
            admission.enter(exchange, timeoutNanos, body, begin);
            return;
        }
        RequestFilter.require(exchange, Grant.Role.WRITE, LockName.scopeOf(fence.lock()));
        long deadline = System.nanoTime() + timeoutNanos;
        Runnable given = () -> begin.accept(Math.max(1, deadline - System.nanoTime()));
        LongConsumer unknown =
                newest -> {
                    BodyReader.releaseIfAny(body);
                    Problem problem = LockRoutes.unknownToken(fence.lock(), fence.token(), newest);
                    exchange.onLoop(() -> exchange.problem(problem));
                };
        admission.enter(
                exchange,
                timeoutNanos,
                body,
                left -> tokens.check(fence, left, given, unknown, failed));
    }
}
