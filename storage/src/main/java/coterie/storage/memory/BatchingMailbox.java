package coterie.storage.memory;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;

/**
 * Passes items to a handler on a mailbox. Items that arrive while the mailbox is busy share one
 * task, and a lone item is not delayed. Thread-safe.
 */
public final class BatchingMailbox<T> {

    private final Consumer<Runnable> mailbox;
    private final Consumer<List<T>> handler;
    private final ReentrantLock lock = new ReentrantLock();
    private List<T> waiting = new ArrayList<>();

    public BatchingMailbox(Consumer<Runnable> mailbox, Consumer<List<T>> handler) {
        this.mailbox = mailbox;
        this.handler = handler;
    }

    public void post(T item) {
        if (addIsFirst(item)) {
            mailbox.accept(() -> handler.accept(takeAll()));
        }
    }

    private boolean addIsFirst(T item) {
        lock.lock();
        try {
            waiting.add(item);
            return waiting.size() == 1;
        } finally {
            lock.unlock();
        }
    }

    private List<T> takeAll() {
        lock.lock();
        try {
            List<T> items = waiting;
            waiting = new ArrayList<>();
            return items;
        } finally {
            lock.unlock();
        }
    }
}
