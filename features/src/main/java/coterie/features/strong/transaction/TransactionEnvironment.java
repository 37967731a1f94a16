package coterie.features.strong.transaction;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.EventListener;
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
