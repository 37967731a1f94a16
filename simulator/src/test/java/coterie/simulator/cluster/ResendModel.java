package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.KeyWrite;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.version.Content;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * What a key holds if each call takes effect once, in order. It knows nothing of replicas, attempts
 * or contexts.
 *
 * @param fields a map's entries by their descriptions, or the plain values by their text
 */
record ResendModel(NavigableMap<String, String> fields, long expiresAtMillis) {

    static final ResendModel ABSENT = new ResendModel(new TreeMap<>(), Value.NEVER);

    /** The state that a read has returned. */
    static ResendModel of(Siblings siblings) {
        NavigableMap<String, String> fields = new TreeMap<>();
        long expiresAtMillis = MapExpiry.of(siblings.values()).expiresAtMillis();
        MapView map = MapView.of(siblings);
        map.counters().forEach((name, total) -> fields.put(name, total.toString()));
        map.sets().forEach((name, set) -> set.forEach(element -> fields.put(name + element, "")));
        fields.putAll(map.registers());
        for (var sibling : siblings.values()) {
            if (sibling.value() instanceof Content content && !content.isMapEntry()) {
                fields.merge(new String(content.bytes(), UTF_8), "", (_, _) -> "twice");
                expiresAtMillis = content.expiresAtMillis();
            }
        }
        return fields.isEmpty() ? ABSENT : new ResendModel(fields, expiresAtMillis);
    }

    ResendModel after(KeyWrite write, boolean keepsExpiry) {
        return switch (write) {
            case KeyWrite.Store(Content content) -> {
                NavigableMap<String, String> value = new TreeMap<>();
                value.put(new String(content.bytes(), UTF_8), "");
                yield new ResendModel(
                        value,
                        keepsExpiry && !fields.isEmpty()
                                ? expiresAtMillis
                                : content.expiresAtMillis());
            }
            case KeyWrite.Touch(long millis) ->
                    fields.isEmpty() ? this : new ResendModel(fields, millis);
            case KeyWrite.UpdateMap(MapUpdate update) -> after(update);
            default -> ABSENT;
        };
    }

    private ResendModel after(MapUpdate update) {
        NavigableMap<String, String> changed = new TreeMap<>(fields);
        update.removedFields().forEach(changed::remove);
        update.removed().forEach(entry -> changed.remove(entry.field() + entry.text()));
        for (MapEntry entry : update.added()) {
            switch (entry.kind()) {
                case COUNTER ->
                        changed.merge(
                                entry.field(),
                                entry.total().toString(),
                                (total, added) ->
                                        Long.toString(
                                                Long.parseLong(total) + Long.parseLong(added)));
                case REGISTER -> changed.put(entry.field(), entry.text());
                case SET, FLAG -> changed.put(entry.field() + entry.text(), "");
            }
        }
        return changed.isEmpty()
                ? ABSENT
                : new ResendModel(changed, update.expiresAtMillis().orElse(expiresAtMillis));
    }
}
