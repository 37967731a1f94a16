package coterie.simulator.consensus;

import coterie.consensus.Bytes;
import coterie.consensus.LogSlot;
import coterie.consensus.StateMachine;
import coterie.ring.NodeId;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;

/** A state machine that records every applied command with its slot. */
final class RecordingStateMachine implements StateMachine {

    private final List<NodeId> members;
    private String appliedCommands = "";

    RecordingStateMachine(List<NodeId> members) {
        this.members = members;
    }

    static Bytes initial() {
        return Bytes.EMPTY;
    }

    /** The applied commands, one per line. */
    String appliedCommands() {
        return appliedCommands;
    }

    @Override
    public void apply(LogSlot slot, Bytes command) {
        appliedCommands += slot + " " + text(command) + "\n";
    }

    @Override
    public Bytes snapshot() {
        return Bytes.ofText(appliedCommands);
    }

    @Override
    public void restore(Bytes snapshot) {
        appliedCommands = text(snapshot);
    }

    @Override
    public Collection<NodeId> members() {
        return members;
    }

    private static String text(Bytes bytes) {
        return new String(bytes.toArray(), StandardCharsets.UTF_8);
    }
}
