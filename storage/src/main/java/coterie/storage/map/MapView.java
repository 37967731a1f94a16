package coterie.storage.map;

import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.math.BigInteger;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * A map's contents as a client reads them. Field names and set elements are sorted by code point.
 *
 * @param registers the JSON value of each register
 */
public record MapView(
        SortedMap<String, BigInteger> counters,
        SortedMap<String, SortedSet<String>> sets,
        SortedMap<String, String> registers,
        SortedSet<String> flags) {

    private static final Comparator<String> ORDER = MapView::compareCodePoints;

    public static MapView of(Siblings siblings) {
        MapView view =
                new MapView(
                        new TreeMap<>(ORDER),
                        new TreeMap<>(ORDER),
                        new TreeMap<>(ORDER),
                        new TreeSet<>(ORDER));
        Subtotal.byField(siblings)
                .forEach((field, totals) -> {
                    if (!totals.stream().allMatch(Subtotal::isEmpty)) {
                        view.counters.put(field, new CountedIds(totals).count(totals));
                    }
                });
        Map<String, Long> assignedMillis = new HashMap<>();
        for (Sibling sibling : siblings.values()) {
            MapEntry entry = sibling.value().isCounterTotal() ? null : MapEntry.of(sibling);
            if (entry == null) {
                continue;
            }
            String field = entry.field();
            switch (entry.kind()) {
                case COUNTER -> {}
                case SET ->
                        view.sets
                                .computeIfAbsent(field, _ -> new TreeSet<>(ORDER))
                                .add(entry.text());
                case REGISTER -> {
                    // Siblings are sorted by dot, so the greater dot wins a tie.
                    long millis = sibling.writtenAtMillis();
                    if (assignedMillis.merge(field, millis, Math::max) == millis) {
                        view.registers.put(field, entry.text());
                    }
                }
                case FLAG -> view.flags.add(field);
            }
        }
        return view;
    }

    private static int compareCodePoints(String first, String second) {
        // String.compareTo is much faster, and differs from code point order only in that it sorts
        // surrogate pairs too early. Its result is right if the earlier string has none.
        int order = first.compareTo(second);
        String earlier = order < 0 ? first : second;
        if (earlier.codePointCount(0, earlier.length()) == earlier.length()) {
            return order;
        }
        for (int i = 0; i < Math.min(first.length(), second.length()); i++) {
            if (first.charAt(i) != second.charAt(i)) {
                return Integer.compare(first.codePointAt(i), second.codePointAt(i));
            }
        }
        return Integer.compare(first.length(), second.length());
    }
}
