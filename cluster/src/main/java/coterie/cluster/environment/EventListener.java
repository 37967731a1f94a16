package coterie.cluster.environment;

import coterie.cluster.api.GetRequest;
import coterie.cluster.status.Freshness;

/** Receives a shard's events. It is called often, on the shard's mailbox, so it must be fast. */
@FunctionalInterface
public interface EventListener {

    void recordEvent(Event event);

    /**
     * Receives the result of a read check, for the R that the client used. The check's trials with
     * other values of R are not reported here.
     */
    default void recordReadCheck(GetRequest read, Freshness freshness) {}
}
