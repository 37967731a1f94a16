package coterie.storage;

/** A callback that receives a key's cell and its partition's cell, read atomically. */
@FunctionalInterface
public interface RegisterReadListener {

    /** What they held. */
    void onRead(RegisterRow partitionRow, RegisterRow keyRow);
}
