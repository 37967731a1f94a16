package coterie.storage;

import coterie.storage.row.RegisterRow;

/**
 * A callback that receives two rows from one atomic read: a strong key's register (its stored
 * state), and the state that its whole partition shares.
 */
@FunctionalInterface
public interface RegisterReadListener {

    void onRead(RegisterRow partitionRow, RegisterRow keyRow);
}
