package coterie.cluster.metadata;

import coterie.cluster.bucket.BucketProperties;
import java.util.AbstractMap;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The properties of the configured buckets, sorted by name. Immutable.
 *
 * <p>Every shard reacts to every change of the metadata. The table tells it which buckets need
 * attention, so that a change of one bucket does not make it visit all the others.
 */
public final class BucketTable extends AbstractMap<String, BucketProperties> {
    private final SortedMap<String, BucketProperties> all;
    private final SortedMap<String, BucketProperties> changing;

    /** Lets a successor recognize this table without keeping it in memory. */
    private final Object identity = new Object();

    private final @Nullable Step lastStep;

    private record Step(Object predecessor, String bucket) {}

    private BucketTable(
            SortedMap<String, BucketProperties> all,
            SortedMap<String, BucketProperties> changing,
            @Nullable Step lastStep) {
        this.all = all;
        this.changing = changing;
        this.lastStep = lastStep;
    }

    public static BucketTable of(Map<String, BucketProperties> buckets) {
        SortedMap<String, BucketProperties> changing = new TreeMap<>(buckets);
        changing.values().removeIf(bucket -> !bucket.quorumChange().isInProgress());
        return new BucketTable(new TreeMap<>(buckets), changing, null);
    }

    /** Returns a copy in which the bucket has these properties, or none. */
    public BucketTable with(String name, @Nullable BucketProperties properties) {
        SortedMap<String, BucketProperties> nextAll = new TreeMap<>(all);
        SortedMap<String, BucketProperties> nextChanging = new TreeMap<>(changing);
        nextAll.remove(name);
        nextChanging.remove(name);
        if (properties != null) {
            nextAll.put(name, properties);
            if (properties.quorumChange().isInProgress()) {
                nextChanging.put(name, properties);
            }
        }
        return new BucketTable(nextAll, nextChanging, new Step(identity, name));
    }

    /** The buckets whose change of n or w is in progress. */
    public SortedMap<String, BucketProperties> changing() {
        return Collections.unmodifiableSortedMap(changing);
    }

    /** The one bucket in which this table may differ from an earlier one, or null if unknown. */
    public @Nullable String onlyChangeSince(BucketTable earlier) {
        return lastStep != null && lastStep.predecessor().equals(earlier.identity)
                ? lastStep.bucket()
                : null;
    }

    @Override
    public @Nullable BucketProperties get(Object name) {
        return all.get(name);
    }

    @Override
    public BucketProperties getOrDefault(Object name, BucketProperties defaults) {
        BucketProperties properties = all.get(name);
        return properties == null ? defaults : properties;
    }

    @Override
    public boolean containsKey(Object name) {
        return all.containsKey(name);
    }

    @Override
    public Set<Map.Entry<String, BucketProperties>> entrySet() {
        return Collections.unmodifiableSortedMap(all).entrySet();
    }

    /** Each new state is compared with the one before, which differs in the last change. */
    @Override
    public boolean equals(@Nullable Object other) {
        if (lastStep != null && other instanceof BucketTable table) {
            String name = lastStep.bucket();
            return Objects.equals(get(name), table.get(name)) && super.equals(other);
        }
        return super.equals(other);
    }

    @Override
    public int hashCode() {
        return all.hashCode();
    }
}
