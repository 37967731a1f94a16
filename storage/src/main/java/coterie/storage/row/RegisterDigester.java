package coterie.storage.row;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.storage.merkle.RecordChange;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.merkle.VersionDigest;
import java.util.Arrays;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tells the storage engine, to which register rows are opaque, what each adds to the Merkle trees.
 *
 * @param format identifies the function, from 0 to 255. Trees that were saved with another one are
 *     not used
 * @param function a pure function of a key and its row's content
 */
public record RegisterDigester(int format, BiFunction<Key, byte[], TreeContribution> function) {

    /** Digests a row's raw bytes, for a shard that is opened without the replication layer. */
    public static final RegisterDigester OF_CONTENT =
            new RegisterDigester(
                    0,
                    (key, content) ->
                            new TreeContribution(
                                    1, VersionDigest.ofNumbers(key, Arrays.hashCode(content))));

    public RecordChange changeOf(
            PartitionId partition, Key key, RegisterRow before, RegisterRow after) {
        return new RecordChange(
                partition,
                key,
                contributionOf(key, before),
                contributionOf(key, after),
                before instanceof RegisterRow.Corrupt);
    }

    /** Returns null if the row is missing or corrupt. */
    public @Nullable TreeContribution contributionOf(Key key, RegisterRow row) {
        return row instanceof RegisterRow.Present(byte[] content)
                ? function.apply(key, content)
                : null;
    }
}
