package coterie.cluster.transport;

import coterie.storage.Mailbox;

/**
 * A {@link Mailbox} backed by a shard's event loop. The loop's queue is unbounded, so callers must
 * limit requests before they post them.
 */
final class VertxMailbox implements Mailbox {

    private final ShardLoop loop;

    VertxMailbox(ShardLoop loop) {
        this.loop = loop;
    }

    @Override
    public void post(Runnable task) {
        loop.execute(task);
    }
}
