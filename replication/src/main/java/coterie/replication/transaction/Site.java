package coterie.replication.transaction;

import coterie.replication.api.RegisterOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Environment;
import coterie.replication.shard.EventListener;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * All that transactions know of the world. Everything happens on one thread.
 *
 * @param registers carries a request to any strong key's register, and answers in a later turn
 */
public record Site(
        Environment environment,
        EventListener events,
        BiConsumer<StrongRequest, Consumer<RegisterOutcome>> registers) {}
