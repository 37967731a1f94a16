package coterie.http.keys.body;

import coterie.http.protocol.Json;
import coterie.http.protocol.RequestRejectedException;
import coterie.storage.map.MapView;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.MapExpiry;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.util.RawValue;

/** Renders the entries of a map as one JSON value. */
public final class MapDocument {

    public static final String CONTENT_TYPE = "application/vnd.coterie.map+json";

    private MapDocument() {}

    /**
     * The siblings that a client sees: any plain values, and one synthetic sibling for all map
     * entries. That sibling has the lowest dot of the entries, which does not change when counters
     * are folded.
     */
    public static Siblings clientView(Siblings stored) {
        Siblings siblings = stored.withoutExpiredEntries(Value.NO_TIME);
        if (!siblings.hasMapEntries()) {
            return siblings;
        }
        List<Sibling> visible = new ArrayList<>();
        Dot lowestDot = null;
        long latestMillis = Long.MIN_VALUE;
        for (Sibling sibling : siblings.values()) {
            if (sibling.value().outlivesMap()) {
                continue;
            }
            if (sibling.value().isMapEntry()) {
                lowestDot = lowestDot == null ? sibling.dot() : lowestDot;
            } else if (!sibling.isTombstone()) {
                visible.add(sibling);
                continue;
            }
            latestMillis = Math.max(latestMillis, sibling.writtenAtMillis());
        }
        visible.add(
                new Sibling(
                        Objects.requireNonNull(lowestDot),
                        latestMillis,
                        new Content(
                                CONTENT_TYPE,
                                toJson(MapView.of(siblings)),
                                MapExpiry.of(siblings.values()).expiresAtMillis())));
        return Siblings.of(siblings.context(), visible);
    }

    /** Whether the {@link #clientView} has exactly one sibling, without rendering it. */
    public static boolean isSingleValue(Siblings siblings) {
        return siblings.hasMapEntries()
                ? siblings.values().stream()
                        .allMatch(sibling -> sibling.value().isMapEntry() || sibling.isTombstone())
                : siblings.values().size() == 1;
    }

    /**
     * Whether a sibling of the {@link #clientView} is a plain value with the content type of a map.
     */
    static boolean isLookalike(Sibling visible, Siblings stored) {
        return visible.value() instanceof Content content
                && content.contentType().equals(CONTENT_TYPE)
                && stored.values().stream()
                        .filter(sibling -> sibling.dot().equals(visible.dot()))
                        .limit(1)
                        .noneMatch(sibling -> sibling.value().isMapEntry());
    }

    /** Whether a map can have this JSON. */
    public static boolean isValid(byte[] json) {
        try {
            return !MapUpdateBody.parseMap(json, "").isEmpty();
        } catch (JacksonException | RequestRejectedException _) {
            return false;
        }
    }

    private static byte[] toJson(MapView map) {
        Map<String, Object> document = new LinkedHashMap<>();
        if (!map.counters().isEmpty()) {
            document.put("counters", map.counters());
        }
        if (!map.sets().isEmpty()) {
            document.put("sets", map.sets());
        }
        if (!map.registers().isEmpty()) {
            Map<String, RawValue> registers = new LinkedHashMap<>();
            map.registers().forEach((name, json) -> registers.put(name, new RawValue(json)));
            document.put("registers", registers);
        }
        if (!map.flags().isEmpty()) {
            document.put("flags", map.flags());
        }
        return Json.bytes(document);
    }
}
