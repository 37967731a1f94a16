package coterie.replication.shard;

/** Uses up a node's room for records, as many large requests would. */
public final class RecordMemoryPressure {

    private RecordMemoryPressure() {}

    /** Fills the room, and returns what frees it again. */
    public static Runnable exhaust(NodePort node) {
        RecordMemoryUsage memory = node.recordMemory(0);
        long bytes = NodeSettings.DEFAULT.maxRecordMemoryBytes();
        memory.add(bytes);
        return () -> memory.add(-bytes);
    }
}
