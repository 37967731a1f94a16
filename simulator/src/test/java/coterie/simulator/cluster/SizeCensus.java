package coterie.simulator.cluster;

import com.github.benmanes.caffeine.cache.Cache;
import coterie.storage.scan.ShardTable;
import coterie.storage.version.Siblings;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Counts the rows and bytes of every table, and the elements of every collection that a node's code
 * can reach. It finds both by enumeration, so a new table or queue is counted without a change
 * here.
 */
final class SizeCensus {

    private record Reference(String holder, Object object) {}

    private final SortedMap<String, Long> sizes = new TreeMap<>();
    private final Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    private final Deque<Reference> unvisited = new ArrayDeque<>();

    private SizeCensus() {}

    /** The sums over all nodes, by the name of the table or of the field. */
    static SortedMap<String, Long> of(SimulatedCluster cluster) {
        SizeCensus census = new SizeCensus();
        for (SimulatedProcess process : cluster.processes()) {
            for (ShardTable table : ShardTable.values()) {
                census.countRows(process.machine(), table);
            }
            census.add("", process.node());
            process.shards().forEach(shard -> census.add("", shard.engine()));
        }
        while (!census.unvisited.isEmpty()) {
            census.visit(census.unvisited.removeFirst());
        }
        return census.sizes;
    }

    /** The size reveals rows that grow, such as a counter that is never folded. */
    private void countRows(Machine machine, ShardTable table) {
        for (int shard = 0; shard < machine.shardCount(); shard++) {
            Collection<byte[]> rows = machine.disks().disk(shard).recoverableRows(table).values();
            count(table.name(), rows.size());
            count(
                    table.name() + " in hundreds of bytes",
                    rows.stream().mapToLong(row -> row.length).sum() / 100);
        }
    }

    private void count(String name, long size) {
        sizes.merge(name, size, Long::sum);
    }

    private void add(String holder, @Nullable Object object) {
        if (object != null && seen.add(object)) {
            unvisited.add(new Reference(holder, object));
        }
    }

    private void visit(Reference reference) {
        String holder = reference.holder;
        switch (reference.object) {
            // Which records are in memory depends on the last flush. The tables have them all.
            case Siblings _ -> {}
            case Object object when isNodeCode(object.getClass()) -> visitFields(object);
            case Cache<?, ?> cache -> add(holder, cache.asMap());
            case Map<?, ?> map -> {
                visitElements(holder, map.values());
                map.keySet().forEach(key -> add(holder, key));
            }
            case Collection<?> collection -> visitElements(holder, collection);
            case Object[] array -> visitElements(holder, Arrays.asList(array));
            case long[] array -> count(holder, array.length);
            default -> {}
        }
    }

    private void visitElements(String holder, Collection<?> elements) {
        count(holder, elements.size());
        elements.forEach(element -> add(holder, element));
    }

    private static boolean isNodeCode(Class<?> type) {
        String name = type.getPackageName();
        return !type.isArray()
                && name.startsWith("coterie.")
                && !name.startsWith("coterie.simulator")
                && !name.endsWith(".testkit");
    }

    private void visitFields(Object object) {
        for (Class<?> type = object.getClass(); isNodeCode(type); type = type.getSuperclass()) {
            String owner =
                    type.isHidden()
                            ? "a lambda of " + type.getNestHost().getSimpleName()
                            : type.getSimpleName();
            for (Field field : type.getDeclaredFields()) {
                if (!field.getType().isPrimitive() && !Modifier.isStatic(field.getModifiers())) {
                    field.setAccessible(true);
                    try {
                        add(owner + "." + field.getName(), field.get(object));
                    } catch (IllegalAccessException e) {
                        throw new LinkageError(field.toString(), e);
                    }
                }
            }
        }
    }
}
