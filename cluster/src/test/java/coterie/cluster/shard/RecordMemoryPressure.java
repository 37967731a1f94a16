package coterie.cluster.shard;

import coterie.cluster.environment.NodePort;
import coterie.cluster.settings.NodeSettings;

/** Exhausts a node's memory limit for records, as many large requests would. */
public final class RecordMemoryPressure {

    private RecordMemoryPressure() {}

    /** Reserves the whole limit, and returns a task that releases it. */
    public static Runnable exhaust(NodePort node) {
        RecordMemoryUsage memory = new RecordMemoryUsage(node.memory().records(), 1);
        long bytes = NodeSettings.DEFAULT.maxRecordMemoryBytes();
        memory.add(bytes);
        return () -> memory.add(-bytes);
    }
}
