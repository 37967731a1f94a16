package coterie.replication.shard;

import coterie.replication.api.Failure;
import java.util.function.Consumer;

/**
 * Limits the client requests in flight on one shard. It sheds requests above the limit, and all
 * requests while the node holds too many bytes of records.
 */
public final class RequestLimiter {

    private final ShardDependencies dependencies;
    private final NodeSettings settings;
    private final BackgroundBudget budget;
    private final RecordMemoryUsage recordMemory;
    private final StoragePositionReporter positionReporter;
    private int requestsInFlight;

    RequestLimiter(
            ShardDependencies dependencies,
            NodeSettings settings,
            BackgroundBudget budget,
            RecordMemoryUsage recordMemory,
            StoragePositionReporter positionReporter) {
        this.positionReporter = positionReporter;
        this.dependencies = dependencies;
        this.settings = settings;
        this.budget = budget;
        this.recordMemory = recordMemory;
    }

    /**
     * Admits a request, or fails it as overloaded and returns false. The listener of an admitted
     * request must be wrapped with {@link #releaseOnCompletion}.
     */
    public boolean admitOrReject(Consumer<? super Failure.Overloaded> listener) {
        if (requestsInFlight < settings.maxRequestsInFlight() && !recordMemory.isLimitReached()) {
            requestsInFlight++;
            return true;
        }
        dependencies.events().recordEvent(Event.REQUEST_SHED);
        listener.accept(Failure.Overloaded.OVERLOADED);
        return false;
    }

    /**
     * Wraps an admitted request's listener, so that completion frees the request's capacity and
     * records its latency.
     */
    public <T> Consumer<T> releaseOnCompletion(Consumer<T> listener) {
        long startNanos = dependencies.environment().nanos();
        return outcome -> {
            requestsInFlight--;
            budget.recordClientLatency(dependencies.environment().nanos() - startNanos);
            positionReporter.beforeResponseToClient();
            listener.accept(outcome);
        };
    }

    /** The requests in flight relative to the limit, scaled to 0 to 255. */
    public int load() {
        return (int) (255L * requestsInFlight / settings.maxRequestsInFlight());
    }
}
