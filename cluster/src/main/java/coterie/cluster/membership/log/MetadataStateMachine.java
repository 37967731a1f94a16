package coterie.cluster.membership.log;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.migration.StoredMetadata;
import coterie.consensus.Bytes;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.StateMachine;
import coterie.ring.NodeId;
import coterie.ring.RingChangeResult;
import coterie.storage.binary.MalformedException;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The state machine of the metadata log, which applies commands to the {@link ClusterMetadata}. */
public final class MetadataStateMachine implements StateMachine {

    /** The number of recent slots whose rejections are kept. */
    static final int REMEMBERED_SLOTS = ProposalId.WINDOW_SLOTS;

    private final Consumer<String> onUndecodable;
    private final TreeMap<LogSlot, RingChangeResult.Rejected> rejections = new TreeMap<>();
    private @Nullable LogSlot firstAppliedSlot;
    private @Nullable ClusterMetadata state;

    /**
     * @param onUndecodable receives a description of each skipped command
     */
    public MetadataStateMachine(Consumer<String> onUndecodable) {
        this.onUndecodable = onUndecodable;
    }

    /** The current metadata, or null until this node has received a log. */
    @Nullable ClusterMetadata state() {
        return state;
    }

    /** Whether this node applied the slot's command itself, and so knows its result. */
    boolean hasApplied(LogSlot slot) {
        return firstAppliedSlot != null && !slot.isBefore(firstAppliedSlot);
    }

    /** Why the command in the slot was rejected, or null if it was accepted. */
    RingChangeResult.@Nullable Rejected rejection(LogSlot slot) {
        return rejections.get(slot);
    }

    /**
     * Skips a command that this build cannot decode, as all nodes of this version do. A newer kind
     * of command must therefore be proposed only when all members support it.
     */
    @Override
    public void apply(LogSlot slot, Bytes command) {
        if (firstAppliedSlot == null) {
            firstAppliedSlot = slot;
        }
        Command decoded;
        try {
            decoded = MetadataCodec.decodeCommand(command.toArray());
        } catch (MalformedException e) {
            onUndecodable.accept("the command in slot " + slot + ": " + e.getMessage());
            return;
        }
        CommandResult result = StoredMetadata.apply(requireState(), decoded);
        state = result.state();
        RingChangeResult.Rejected rejection = result.rejection();
        if (rejection != null) {
            rejections.put(slot, rejection);
        }
        while (!rejections.isEmpty()
                && rejections.firstKey().plus(REMEMBERED_SLOTS).isBefore(slot)) {
            rejections.pollFirstEntry();
        }
    }

    ClusterMetadata requireState() {
        if (state == null) {
            throw new IllegalStateException("the metadata log has no initial snapshot");
        }
        return state;
    }

    @Override
    public Bytes snapshot() {
        return Bytes.copyOf(StoredMetadata.encode(requireState()));
    }

    /** The snapshot was already validated when it arrived from a peer or was read from disk. */
    @Override
    public void restore(Bytes snapshot) {
        try {
            state = StoredMetadata.decode(snapshot.toArray());
        } catch (MalformedException e) {
            throw new IllegalStateException("a malformed snapshot passed validation", e);
        }
        firstAppliedSlot = null;
        rejections.clear();
    }

    /** Includes joining and leaving members. */
    @Override
    public Collection<NodeId> members() {
        return state == null ? List.of() : state.membership().states().keySet();
    }
}
