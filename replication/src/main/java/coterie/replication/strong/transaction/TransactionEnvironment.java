package coterie.replication.strong.transaction;

import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.shard.Environment;
import coterie.replication.shard.EventListener;
import coterie.storage.Mailbox;
import coterie.storage.memory.Quota;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The dependencies of transactions. All are used on one thread.
 *
 * @param mailbox runs tasks on that thread
 * @param memory counts the values that were read
 * @param requestSender sends a request to any strong key's register, and responds on any thread
 */
public record TransactionEnvironment(
        Environment environment,
        Mailbox mailbox,
        EventListener events,
        Quota memory,
        BiConsumer<StrongRequest, Consumer<StrongOutcome>> requestSender) {}
