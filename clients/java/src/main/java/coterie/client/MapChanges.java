package coterie.client;

import static coterie.client.Utf8.requireEncodable;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Collection;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

/**
 * The changes of one atomic update of a map. Removals are applied before the other changes,
 * regardless of the order of the calls. Not thread-safe.
 */
public final class MapChanges {

    /** The same in every client, because a repeated request id needs the same changes. */
    private static final String UNUSED_FLAG = "coterie-expiry-only-7c1e5b0a";

    private final ObjectNode json = DocumentCodec.JSON.createObjectNode();
    private final Supplier<String> requestIds;
    private @Nullable String requestId;
    private @Nullable String context;

    private MapChanges(Supplier<String> requestIds) {
        this.requestIds = requestIds;
    }

    static MapChanges of(Consumer<MapChanges> changes, Supplier<String> requestIds) {
        MapChanges collected = new MapChanges(requestIds);
        changes.accept(collected);
        return collected;
    }

    /** Adds to a counter. Concurrent increments all count. */
    public MapChanges increment(String field, long amount) {
        ObjectNode amounts = json.withObject("/increment");
        amounts.put(requireEncodable(field), Math.addExact(amounts.path(field).asLong(), amount));
        return this;
    }

    /** Adds elements to a set. This wins over a concurrent removal. */
    public MapChanges add(String field, String... elements) {
        return elements.length == 0
                ? this
                : append(json.withObject("/add"), requireEncodable(field), elements);
    }

    /** Like {@link #add(String, String...)}, for elements such as those of a read. */
    public MapChanges add(String field, Collection<String> elements) {
        return add(field, elements.toArray(String[]::new));
    }

    /** Removes elements from a set, if they are present. */
    public MapChanges remove(String field, String... elements) {
        return elements.length == 0
                ? this
                : append(json.withObject("/remove"), requireEncodable(field), elements);
    }

    /** Like {@link #remove(String, String...)}, for elements such as those of a read. */
    public MapChanges remove(String field, Collection<String> elements) {
        return remove(field, elements.toArray(String[]::new));
    }

    /**
     * Sets a register to a value, converted as by {@link Codec#json(Class)}. The later write wins.
     */
    public MapChanges assign(String field, @Nullable Object value) {
        String text =
                value == null ? "null" : new String(Codec.json(Object.class).encode(value), UTF_8);
        json.withObject("/assign").putRawValue(requireEncodable(field), new RawValue(text));
        return this;
    }

    /** Enables a flag. This wins over a concurrent {@link #disable}. */
    public MapChanges enable(String field) {
        return append(json, "enable", field);
    }

    /** Disables a flag. */
    public MapChanges disable(String field) {
        return append(json, "disable", field);
    }

    /** Removes the fields with this name. Concurrent updates to them survive. */
    public MapChanges clear(String field) {
        return append(json, "clear", field);
    }

    /**
     * Limits the removals to the state that this read returned, instead of the cluster's current
     * state.
     */
    public MapChanges seen(Versioned<MapValue> read) {
        if (read.version() == null) {
            throw new IllegalArgumentException(
                    "'" + read.key() + "' had no value, so there is nothing to remove");
        }
        context = read.version();
        return this;
    }

    /**
     * Makes the update take effect once, so that the client resends it after an unknown outcome. A
     * key supports about 100 such updates per second.
     */
    public MapChanges once() {
        return requestId == null ? once(requestIds.get()) : this;
    }

    /**
     * Like {@link #once()}, with a unique id under which you may repeat the update for 10 minutes.
     * The id is any text that is not empty.
     */
    public MapChanges once(String id) {
        requestId = OnceRecords.requestIdOf(id);
        return this;
    }

    /** A node rejects an empty update, so an expiry alone is sent with a removal of nothing. */
    MapChanges carrying(WriteExpiry expiry) {
        return isEmpty() && !expiry.equals(WriteExpiry.BUCKET_DEFAULT)
                ? disable(UNUSED_FLAG)
                : this;
    }

    boolean isEmpty() {
        return json.isEmpty();
    }

    private MapChanges append(ObjectNode parent, String name, String... strings) {
        for (String string : strings) {
            parent.withArrayProperty(name).add(requireEncodable(string));
        }
        return this;
    }

    Request addTo(Request request) {
        return request.with(Request.ID_HEADER, requestId)
                .with("Coterie-Context", context)
                .withBody("application/json", json.toString().getBytes(UTF_8));
    }

    void addTo(ObjectNode batchEntry) {
        batchEntry.setAll(json);
        if (requestId != null) {
            batchEntry.put("id", requestId);
        }
        if (context != null) {
            batchEntry.put("context", context);
        }
    }
}
