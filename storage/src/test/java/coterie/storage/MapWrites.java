package coterie.storage;

import coterie.storage.map.MapUpdate;
import coterie.storage.map.SeenCounters;
import coterie.storage.update.MapWrite;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Siblings;
import org.jspecify.annotations.Nullable;

/** Creates writes that have read no markers, for a cluster whose clocks have not stepped. */
public final class MapWrites {
    private MapWrites() {}

    public static MapWrite of(
            MapUpdate update,
            Siblings readSiblings,
            @Nullable CausalContext context,
            long writtenAtMillis,
            int replicaCount,
            long clusterMillis,
            int maxSingleIds) {
        return new MapWrite(
                update,
                readSiblings,
                Siblings.NONE,
                context,
                SeenCounters.NONE,
                writtenAtMillis,
                replicaCount,
                clusterMillis,
                clusterMillis,
                maxSingleIds,
                null);
    }
}
