package coterie.storage.table;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Maps for one thread. */
final class PlainMaps implements RowMap.Maps {

    @Override
    public <K, V> Map<K, V> hashed() {
        return new HashMap<>();
    }

    @Override
    public <K, V> NavigableMap<K, V> sorted(Comparator<K> order) {
        return new TreeMap<>(order);
    }
}
