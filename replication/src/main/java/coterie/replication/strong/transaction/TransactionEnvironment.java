package coterie.replication.strong.transaction;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Environment;
import coterie.replication.shard.EventListener;
import coterie.storage.memory.Quota;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The dependencies of transactions. All are used on one thread.
 *
 * @param memory counts the values that snapshots hold
 * @param requestSender sends a request to any strong key's register, and responds in a later task
 */
public record TransactionEnvironment(
        Environment environment,
        EventListener events,
        Quota memory,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> requestSender) {}
