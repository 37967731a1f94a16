package coterie.storage;

import coterie.ring.Key;
import java.util.List;

/**
 * A request for the stamps in the change index of some keys. A key whose row is missing or beyond
 * the position gets {@link Stamp#NONE}.
 */
public record StampScan(boolean forRegisters, ChangePosition upTo, List<Key> keys)
        implements TableScan<List<Stamp>> {
    public static final int MAX_KEYS = 2_048;
}
