package coterie.cluster.shard;

import coterie.cluster.api.Failure;
import coterie.cluster.environment.BackgroundBudget;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.settings.NodeSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Limits the client requests in flight on one shard. It sheds requests above the limit, and all
 * requests while the node holds too many bytes of records.
 */
public final class RequestLimiter {

    private static final int MAX_DRAIN_WAITERS = 1_024;

    private final ShardDependencies dependencies;
    private final NodeSettings settings;
    private final BackgroundBudget budget;
    private final RecordMemoryUsage recordMemory;
    private final StoragePositionReporter positionReporter;
    private final List<Runnable> drainWaiters = new ArrayList<>(0);
    private int requestsInFlight;
    private int drainGeneration;
    private int requestsOfThisGeneration;
    private int requestsOfEarlierGenerations;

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
        int generation = drainGeneration;
        requestsOfThisGeneration++;
        return outcome -> {
            requestsInFlight--;
            budget.recordClientLatency(dependencies.environment().nanos() - startNanos);
            positionReporter.beforeResponseToClient();
            listener.accept(outcome);
            if (generation == drainGeneration) {
                requestsOfThisGeneration--;
            } else {
                requestsOfEarlierGenerations--;
                notifyIfDrained();
            }
        };
    }

    /**
     * Runs the task once all requests that are now in flight have completed. If too many tasks
     * wait, it never runs.
     */
    public void onceDrained(Runnable task) {
        if (drainWaiters.size() < MAX_DRAIN_WAITERS) {
            drainWaiters.add(task);
            drainGeneration++;
            requestsOfEarlierGenerations += requestsOfThisGeneration;
            requestsOfThisGeneration = 0;
            notifyIfDrained();
        }
    }

    private void notifyIfDrained() {
        if (requestsOfEarlierGenerations == 0) {
            drainWaiters.forEach(dependencies.mailbox()::post);
            drainWaiters.clear();
        }
    }
}
