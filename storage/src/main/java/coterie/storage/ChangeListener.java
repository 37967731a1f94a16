package coterie.storage;

import coterie.ring.Key;

/** Receives the keys that a commit has written, after its sync and on the shard's mailbox. */
@FunctionalInterface
public interface ChangeListener {
    void onChange(Key key, boolean isRegister);
}
