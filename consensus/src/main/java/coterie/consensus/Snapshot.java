package coterie.consensus;

import java.util.List;

/**
 * The state of a log up to a slot, which replaces the entries up to that slot.
 *
 * @param generation the log's generation
 * @param slot the last slot covered
 * @param voters the voters after that slot
 * @param recent the proposals chosen in the last {@link ProposalId#WINDOW_SLOTS}, in slot order, so
 *     that none takes effect twice
 * @param state the state of the {@link StateMachine}
 */
public record Snapshot(
        Generation generation, LogSlot slot, Voters voters, List<Chosen> recent, Bytes state) {

    /** What a node has that knows of no log yet. */
    public static final Snapshot NOTHING =
            new Snapshot(Generation.NONE, LogSlot.ZERO, Voters.NOBODY, List.of(), Bytes.EMPTY);

    /** Copies. */
    public Snapshot {
        recent = List.copyOf(recent);
    }

    /** What every founder begins with. It must be the same for all of them. */
    public static Snapshot initial(Voters initialMembers, Bytes state) {
        return new Snapshot(Generation.FIRST, LogSlot.ZERO, initialMembers, List.of(), state);
    }

    /** The same as the beginning of another generation. */
    public Snapshot in(Generation other) {
        return new Snapshot(other, slot, voters, recent, state);
    }

    /**
     * A proposal that was chosen.
     *
     * @param effective whether it had an effect
     */
    public record Chosen(ProposalId id, LogSlot slot, boolean effective) {}
}
