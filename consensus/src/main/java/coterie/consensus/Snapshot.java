package coterie.consensus;

import java.util.List;

/**
 * The state of a log up to a slot, which replaces the entries up to that slot.
 *
 * @param generation the log's generation
 * @param slot the last slot covered
 * @param voters the voters after that slot
 * @param recentProposals the proposals chosen in the last {@link ProposalId#WINDOW_SLOTS}, in slot
 *     order, so that none takes effect twice
 * @param state the state of the {@link StateMachine}
 */
public record Snapshot(
        Generation generation,
        LogSlot slot,
        Voters voters,
        List<Chosen> recentProposals,
        Bytes state) {

    /** The snapshot of a node that has not received the log yet. */
    public static final Snapshot EMPTY =
            new Snapshot(Generation.NONE, LogSlot.ZERO, Voters.EMPTY, List.of(), Bytes.EMPTY);

    public Snapshot {
        recentProposals = List.copyOf(recentProposals);
    }

    /** Creates the bootstrap snapshot, which must be identical on all initial members. */
    public static Snapshot initial(Voters initialMembers, Bytes state) {
        return new Snapshot(Generation.FIRST, LogSlot.ZERO, initialMembers, List.of(), state);
    }

    public Snapshot withGeneration(Generation newGeneration) {
        return new Snapshot(newGeneration, slot, voters, recentProposals, state);
    }

    /**
     * A proposal that was chosen.
     *
     * @param effective whether it had an effect
     */
    public record Chosen(ProposalId id, LogSlot slot, boolean effective) {}
}
