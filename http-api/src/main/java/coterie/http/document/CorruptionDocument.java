package coterie.http.document;

import java.util.List;

/**
 * A node's shards that are, or were, corrupt.
 *
 * @param shards those that are corrupt now
 * @param waitsFor the members that a node of 0.5.0 waits for; empty in later versions
 * @param setAside the directories that keep the files of earlier corrupt shards
 */
public record CorruptionDocument(List<Shard> shards, List<String> waitsFor, List<String> setAside) {

    public static final CorruptionDocument NONE =
            new CorruptionDocument(List.of(), List.of(), List.of());

    /** A corrupt shard. Its file is named relative to the data directory. */
    public record Shard(int shard, String file, String problem) {}
}
