package coterie.replication.shard;

/** Receives a shard's events. It is called often, on the shard's mailbox, so it must be fast. */
@FunctionalInterface
public interface EventListener {

    void recordEvent(Event event);
}
