package coterie.document;

import java.util.List;

/**
 * A node's shards that are, or were, corrupt.
 *
 * @param shards those that are corrupt now
 * @param waitsFor always empty, but required by {@code openapi.json}
 * @param setAside the directories that keep the files of earlier corrupt shards
 */
public record CorruptionDocument(List<Shard> shards, List<String> waitsFor, List<String> setAside) {

    public static final CorruptionDocument NONE =
            new CorruptionDocument(List.of(), List.of(), List.of());

    /** A corrupt shard. Its file is named relative to the data directory. */
    public record Shard(int shard, String file, String problem) {}
}
