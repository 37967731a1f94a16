package coterie.ycsb;

import coterie.client.BlockingStrongBucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.Range;
import coterie.client.RangePage;
import coterie.client.Versioned;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tools.jackson.core.type.TypeReference;

/** Strong keys. A record is a JSON object, which an update changes by compare-and-set. */
final class StrongTable extends Table<Map<String, String>> {

    private static final Codec<Map<String, String>> CODEC =
            Codec.json(new TypeReference<Map<String, String>>() {});

    private final BlockingStrongBucket<Map<String, String>> records;

    StrongTable(Coterie client, String bucket) {
        super(client, "/v1/strong/", bucket);
        records = client.strongBucket(bucket, CODEC).blocking();
    }

    @Override
    void insert(String key, Map<String, String> fields) {
        records.put(key, fields);
    }

    @Override
    void update(String key, Map<String, String> fields) {
        records.update(
                key,
                old -> {
                    Map<String, String> changed = new HashMap<>(old.orElse(Map.of()));
                    changed.putAll(fields);
                    return changed;
                });
    }

    @Override
    void delete(String key) {
        records.delete(key);
    }

    @Override
    Versioned<Map<String, String>> get(String key) {
        return records.get(key);
    }

    @Override
    List<Versioned<Map<String, String>>> getAll(List<String> keys) {
        return records.snapshot(keys);
    }

    @Override
    RangePage<Map<String, String>> range(Range range) {
        return records.range(range);
    }

    @Override
    Map<String, String> fields(Map<String, String> value) {
        return value;
    }
}
