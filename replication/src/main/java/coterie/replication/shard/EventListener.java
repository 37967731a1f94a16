package coterie.replication.shard;

import coterie.replication.api.Freshness;
import coterie.replication.api.GetRequest;

/** Receives a shard's events. It is called often, on the shard's mailbox, so it must be fast. */
@FunctionalInterface
public interface EventListener {

    void recordEvent(Event event);

    /** Receives the result for a read as it was sent, but not those of its trials. */
    default void recordReadCheck(GetRequest read, Freshness freshness) {}
}
