package coterie.replication.shard;

/** Uses up a node's room for records, as many large requests would. */
public final class NoRoom {

    private NoRoom() {}

    /** Fills the room, and returns what frees it again. */
    public static Runnable in(NodePort node) {
        RecordMemoryUsage held = node.heldRecords(0);
        long bytes = NodeSettings.DEFAULT.heldBytes();
        held.add(bytes);
        return () -> held.add(-bytes);
    }
}
