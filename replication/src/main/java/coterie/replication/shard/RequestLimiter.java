package coterie.replication.shard;

import coterie.replication.api.Failure;
import java.util.function.Consumer;

/**
 * Limits the client requests in flight on one shard. It sheds requests above the limit, and all
 * requests while the node holds too many bytes of records.
 */
public final class RequestLimiter {

    private final ShardParts parts;
    private final NodeSettings settings;
    private final BackgroundBudget budget;
    private final RecordMemoryUsage held;
    private final PositionReports positions;
    private int requests;

    RequestLimiter(
            ShardParts parts,
            NodeSettings settings,
            BackgroundBudget budget,
            RecordMemoryUsage held,
            PositionReports positions) {
        this.positions = positions;
        this.parts = parts;
        this.settings = settings;
        this.budget = budget;
        this.held = held;
    }

    /** Takes a request, of which {@link #counted} is to hear the end; or sheds it. */
    public boolean admit(Consumer<? super Failure.Overloaded> listener) {
        if (requests < settings.requestsInFlight() && !held.areTooMany()) {
            requests++;
            return true;
        }
        parts.events().happened(Event.REQUEST_SHED);
        listener.accept(Failure.Overloaded.OVERLOADED);
        return false;
    }

    /** Who hears how a request ends that was taken. */
    public <T> Consumer<T> counted(Consumer<T> listener) {
        long since = parts.environment().nanos();
        return outcome -> {
            requests--;
            budget.requestTook(parts.environment().nanos() - since);
            positions.beforeResponseToClient();
            listener.accept(outcome);
        };
    }

    /** Which part of the requests that there is room for is in flight, of 255. */
    public int load() {
        return (int) (255L * requests / settings.requestsInFlight());
    }
}
