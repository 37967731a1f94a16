package coterie.storage;

/** A callback that receives a key's cell and its partition's cell, read atomically. */
@FunctionalInterface
public interface CellReader {

    /** What they held. */
    void read(Cell partition, Cell key);
}
