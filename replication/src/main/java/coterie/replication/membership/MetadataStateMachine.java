package coterie.replication.membership;

import coterie.consensus.Bytes;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.StateMachine;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.CommandResult;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.ring.NodeId;
import coterie.ring.RingChangeResult;
import coterie.storage.binary.MalformedException;
import java.util.Collection;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The state machine of the metadata log, which applies commands to the {@link ClusterMetadata}. */
final class MetadataStateMachine implements StateMachine {

    /** Of so many slots it is remembered what became of their commands. */
    static final int REMEMBERED_SLOTS = ProposalId.WINDOW_SLOTS;

    private final Consumer<String> onUndecodable;
    private final TreeMap<LogSlot, RingChangeResult.Rejected> rejections = new TreeMap<>();
    private @Nullable LogSlot firstAppliedSlot;
    private @Nullable ClusterMetadata state;

    /**
     * @param onUndecodable told of commands that are passed over
     */
    MetadataStateMachine(Consumer<String> onUndecodable) {
        this.onUndecodable = onUndecodable;
    }

    /** What is agreed on, or null as long as this node has heard of no log. */
    @Nullable ClusterMetadata state() {
        return state;
    }

    /** Whether it is known what became of the command in the slot: it was applied here. */
    boolean hasApplied(LogSlot slot) {
        return firstAppliedSlot != null && !slot.isBefore(firstAppliedSlot);
    }

    /** Why the command in the slot has changed nothing, or null if it was granted. */
    RingChangeResult.@Nullable Rejected rejection(LogSlot slot) {
        return rejections.get(slot);
    }

    /**
     * A command that this program cannot read is passed over, and all programs of its version do
     * so: whoever proposes one of a newer kind must know that all members are new enough.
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
        CommandResult result = requireState().apply(decoded);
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

    private ClusterMetadata requireState() {
        if (state == null) {
            throw new IllegalStateException("a log without a state at its beginning");
        }
        return state;
    }

    @Override
    public Bytes snapshot() {
        return Bytes.copyOf(MetadataCodec.encode(requireState()));
    }

    /** The state was looked at when it came from a peer or from the disk. */
    @Override
    public void restore(Bytes snapshot) {
        try {
            state = MetadataCodec.decodeState(snapshot.toArray());
        } catch (MalformedException e) {
            throw new IllegalStateException("a snapshot that makes no sense was let in", e);
        }
        firstAppliedSlot = null;
        rejections.clear();
    }

    /** Those who come or go among them. */
    @Override
    public Collection<NodeId> members() {
        return state == null ? List.of() : state.membership().states().keySet();
    }
}
