package coterie.http.keys;

import coterie.cluster.api.Failure;
import coterie.cluster.metadata.Grant;
import coterie.cluster.register.FencingToken;
import coterie.features.strong.lock.FencingTokenValidator;
import coterie.features.strong.lock.LockName;
import coterie.http.edge.AdmissionControl;
import coterie.http.edge.BodyReader;
import coterie.http.edge.HttpExchange;
import coterie.http.edge.RequestFilter;
import coterie.http.protocol.Problem;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Admits a request for strong keys once its event loop has capacity. If the request has a fencing
 * token, also checks that the named lock has issued it.
 */
public record StrongKeyAdmission(AdmissionControl admission, FencingTokenValidator tokenValidator) {

    /**
     * Like {@link AdmissionControl#admit}, but {@code onAdmitted} may be called on any thread.
     *
     * @param onFailure called if the lock cannot be read
     */
    void admit(
            HttpExchange exchange,
            long timeoutNanos,
            @Nullable BodyReader body,
            @Nullable FencingToken fencingToken,
            Consumer<Failure> onFailure,
            LongConsumer onAdmitted) {
        if (fencingToken == null) {
            admission.admit(exchange, timeoutNanos, body, onAdmitted);
            return;
        }
        RequestFilter.requireRole(
                exchange, Grant.Role.WRITE, LockName.scopeOf(fencingToken.lock()));
        long deadline = System.nanoTime() + timeoutNanos;
        Runnable onValidToken = () -> onAdmitted.accept(Math.max(1, deadline - System.nanoTime()));
        LongConsumer onUnknownToken =
                newestToken -> {
                    BodyReader.releaseIfAny(body);
                    Problem problem =
                            LockRoutes.unknownToken(
                                    fencingToken.lock(), fencingToken.token(), newestToken);
                    exchange.runOnEventLoop(() -> exchange.sendProblem(problem));
                };
        admission.admit(
                exchange,
                timeoutNanos,
                body,
                remainingNanos ->
                        tokenValidator.check(
                                fencingToken,
                                remainingNanos,
                                onValidToken,
                                onUnknownToken,
                                onFailure));
    }
}
