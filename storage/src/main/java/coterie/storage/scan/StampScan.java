package coterie.storage.scan;

import coterie.ring.Key;
import coterie.storage.row.Stamp;
import java.util.List;

/**
 * A request to look up the version stamps of the given keys in the change index. A key gets {@link
 * Stamp#NONE} if its row is missing or comes after {@code upTo}.
 */
public record StampScan(boolean forRegisters, ChangePosition upTo, List<Key> keys)
        implements TableScan<List<Stamp>> {
    public static final int MAX_KEYS = 2_048;
}
