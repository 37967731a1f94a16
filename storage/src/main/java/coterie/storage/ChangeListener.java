package coterie.storage;

import coterie.ring.Key;

/**
 * Receives each key that a commit has written. It is called on the shard's {@link Mailbox} thread,
 * after the commit is synced to disk.
 */
@FunctionalInterface
public interface ChangeListener {
    void onChange(Key key, boolean isRegister);
}
