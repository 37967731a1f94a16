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

    private final Consumer<String> notUnderstood;
    private final TreeMap<LogSlot, RingChangeResult.Rejected> rejected = new TreeMap<>();
    private @Nullable LogSlot appliedFrom;
    private @Nullable ClusterMetadata state;

    /**
     * @param notUnderstood told of commands that are passed over
     */
    MetadataStateMachine(Consumer<String> notUnderstood) {
        this.notUnderstood = notUnderstood;
    }

    /** What is agreed on, or null as long as this node has heard of no log. */
    @Nullable ClusterMetadata state() {
        return state;
    }

    /** Whether it is known what became of the command in the slot: it was applied here. */
    boolean hasApplied(LogSlot slot) {
        return appliedFrom != null && !slot.isBefore(appliedFrom);
    }

    /** Why the command in the slot has changed nothing, or null if it was granted. */
    RingChangeResult.@Nullable Rejected rejection(LogSlot slot) {
        return rejected.get(slot);
    }

    /**
     * A command that this program cannot read is passed over, and all programs of its version do
     * so: whoever proposes one of a newer kind must know that all members are new enough.
     */
    @Override
    public void apply(LogSlot slot, Bytes command) {
        if (appliedFrom == null) {
            appliedFrom = slot;
        }
        Command read;
        try {
            read = MetadataCodec.decodeCommand(command.toArray());
        } catch (MalformedException e) {
            notUnderstood.accept("the command in slot " + slot + ": " + e.getMessage());
            return;
        }
        CommandResult applied = known().apply(read);
        state = applied.state();
        RingChangeResult.Rejected verdict = applied.rejected();
        if (verdict != null) {
            rejected.put(slot, verdict);
        }
        while (!rejected.isEmpty() && rejected.firstKey().plus(REMEMBERED_SLOTS).isBefore(slot)) {
            rejected.pollFirstEntry();
        }
    }

    private ClusterMetadata known() {
        if (state == null) {
            throw new IllegalStateException("a log without a state at its beginning");
        }
        return state;
    }

    @Override
    public Bytes snapshot() {
        return Bytes.copyOf(MetadataCodec.encode(known()));
    }

    /** The state was looked at when it came from a peer or from the disk. */
    @Override
    public void restore(Bytes snapshot) {
        try {
            state = MetadataCodec.decodeState(snapshot.toArray());
        } catch (MalformedException e) {
            throw new IllegalStateException("a snapshot that makes no sense was let in", e);
        }
        appliedFrom = null;
        rejected.clear();
    }

    /** Those who come or go among them. */
    @Override
    public Collection<NodeId> members() {
        return state == null ? List.of() : state.membership().states().keySet();
    }
}
