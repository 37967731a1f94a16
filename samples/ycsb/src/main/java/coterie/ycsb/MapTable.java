package coterie.ycsb;

import coterie.client.Batch;
import coterie.client.BlockingCoterie;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.MapBucket;
import coterie.client.MapValue;
import coterie.client.Range;
import coterie.client.RangePage;
import coterie.client.Versioned;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Ordinary keys. A record is a map with a register for each field, so an update needs no read, and
 * concurrent updates neither become siblings nor undo each other's fields.
 */
final class MapTable extends Table<MapValue> {

    private final Coterie client;
    private final String bucket;
    private final MapBucket maps;

    MapTable(Coterie client, String bucket) {
        super(client, "/v1/kv/", bucket);
        this.client = client;
        this.bucket = bucket;
        maps = client.maps(bucket);
    }

    @Override
    void insert(String key, Map<String, String> fields) {
        update(key, fields);
    }

    @Override
    void update(String key, Map<String, String> fields) {
        maps.blocking().update(key, map -> fields.forEach(map::assign));
    }

    @Override
    void delete(String key) {
        // Unlike the delete of a version that was read, this one reports a partial result.
        client.bucket(bucket, Codec.BYTES, (first, second) -> first).blocking().delete(key);
    }

    @Override
    Versioned<MapValue> get(String key) {
        return maps.blocking().getVersioned(key);
    }

    @Override
    List<Versioned<MapValue>> getAll(List<String> keys) {
        Batch batch = client.batch();
        keys.forEach(key -> batch.get(maps, key));
        return BlockingCoterie.await(batch.flush()).stream()
                .map(result -> result.get(maps))
                .toList();
    }

    @Override
    RangePage<MapValue> range(Range range) {
        return maps.blocking().range(range);
    }

    @Override
    Map<String, String> fields(MapValue map) {
        Map<String, String> fields = new HashMap<>();
        map.registers().forEach((name, value) -> fields.put(name, value.asString()));
        return fields;
    }
}
