package coterie.ycsb;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.client.BlockingCoterie;
import coterie.client.Coterie;
import coterie.client.Range;
import coterie.client.RangePage;
import coterie.client.Request;
import coterie.client.Versioned;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/** The records of one bucket, each stored as a {@code T}. */
abstract class Table<T> {

    /** Signals that a read reached too few replicas, so that its result may be wrong. */
    static final class PartialException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        PartialException() {
            super("too few replicas responded, so the result may be stale or lack records");
        }
    }

    /** The limit of a snapshot. */
    private static final int MAX_KEYS_PER_READ = 128;

    private static final int MAX_KEYS_PER_RANGE = 1_000;

    private final Coterie client;
    private final String path;

    /** The collection of all records, or empty if they are spread over the cluster. */
    private final String prefix;

    Table(Coterie client, String route, String bucket) {
        this.client = client;
        path = route + escape(bucket);
        prefix = bucket.endsWith("@") ? "all/" : "";
    }

    /** The key that the methods of the subclasses take for a key of YCSB. */
    final String storedKey(String key) {
        return prefix + key;
    }

    abstract void insert(String key, Map<String, String> fields);

    /** Sets these fields, and keeps the others. */
    abstract void update(String key, Map<String, String> fields);

    abstract void delete(String key);

    abstract Versioned<T> get(String key);

    abstract List<Versioned<T>> getAll(List<String> keys);

    abstract RangePage<T> range(Range range);

    abstract Map<String, String> fields(T value);

    final Optional<Map<String, String>> read(String key) {
        return fieldsOf(get(key));
    }

    /** Returns the first records from this key on. They are fewer only at the end of the table. */
    final List<Map<String, String>> scan(String start, int count) {
        return prefix.isEmpty() ? listAndRead(start, count) : readRange(start, count);
    }

    private List<Map<String, String>> readRange(String start, int count) {
        List<Map<String, String>> records = new ArrayList<>();
        Range rest = Range.prefix(prefix).from(start);
        while (rest != null && records.size() < count) {
            RangePage<T> page =
                    range(rest.limit(Math.min(count - records.size(), MAX_KEYS_PER_RANGE)));
            requireComplete(!page.isPartial() && page.missingRegions().isEmpty());
            page.entries().forEach(entry -> fieldsOf(entry).ifPresent(records::add));
            rest = page.next();
        }
        return records;
    }

    private List<Map<String, String>> listAndRead(String start, int count) {
        List<Map<String, String>> records = new ArrayList<>();
        // A listing begins after a key, so the first key is read without being listed.
        List<String> keys = new ArrayList<>(List.of(start));
        String after = start.replace("%", "%25");
        while (after != null && records.size() < count) {
            int limit = Math.min(count - records.size(), MAX_KEYS_PER_READ) - keys.size();
            if (limit > 0) {
                JsonNode page = list(after, limit);
                page.path("keys").forEach(key -> keys.add(key.asString().replace("%25", "%")));
                after = page.path("next").stringValue(null);
            }
            if (!keys.isEmpty()) {
                getAll(keys).forEach(entry -> fieldsOf(entry).ifPresent(records::add));
                keys.clear();
            }
        }
        return records;
    }

    /** The client's own {@code keys} has no limit, and would list 1,000 keys for each scan. */
    private JsonNode list(String after, int limit) {
        Request request = Request.of("GET", path + "?limit=" + limit + "&after=" + escape(after));
        JsonNode page = BlockingCoterie.await(client.send(request)).successful().json();
        requireComplete(!page.path("partial").asBoolean() && page.path("missingRegions").isEmpty());
        return page;
    }

    private Optional<Map<String, String>> fieldsOf(Versioned<T> entry) {
        requireComplete(!entry.isPartial());
        return entry.value().map(this::fields);
    }

    private static void requireComplete(boolean isComplete) {
        if (!isComplete) {
            throw new PartialException();
        }
    }

    private static String escape(String text) {
        return URLEncoder.encode(text, UTF_8).replace("+", "%20");
    }
}
