package coterie.replication.register;

import java.util.ArrayList;
import java.util.List;

/**
 * What some proposals, one after the other, make of a state.
 *
 * <p>A token is recorded before anything else is looked at, also by a read, and by a write whose
 * condition fails: whoever has learned what the key holds may count on it that no lower token
 * changes that. Nothing is lost where it is recorded twice, or for a client that has given up.
 *
 * @param after the state that they leave
 * @param isChange whether that is another one than before
 * @param outcomes what each is to be told, once that state is chosen
 * @param effects those whose writes are in it, and were not in the state before
 */
record Judgement(State after, boolean isChange, List<Outcome> outcomes, List<Proposal> effects) {

    static Judgement of(List<Proposal> proposals, State before, Ballot ballot) {
        State state = before;
        List<Outcome> outcomes = new ArrayList<>(proposals.size());
        List<Proposal> effects = new ArrayList<>(proposals.size());
        for (Proposal proposal : proposals) {
            state = state.touched(proposal.wish().fence());
            Outcome outcome = judge(proposal, state);
            outcomes.add(outcome);
            if (outcome instanceof Outcome.Written(Version version)
                    && version != null
                    && !state.memory().has(version)
                    && proposal.wish() instanceof Wish.Write write) {
                effects.add(proposal);
                state = state.written(version, write.content(), ballot);
            }
        }
        return new Judgement(state, !state.equals(before), outcomes, effects);
    }

    /**
     * A write that was sent before, and is not among those that the register remembers, has not
     * taken effect only if the register remembers all writes since.
     */
    private static Outcome judge(Proposal proposal, State state) {
        Wish wish = proposal.wish();
        if (wish instanceof Wish.Write write && state.memory().has(write.version())) {
            return new Outcome.Written(write.version());
        }
        Ballot sentIn = proposal.sentIn();
        if (sentIn != null && !sentIn.isAbove(state.memory().forgotten())) {
            return Outcome.Unknown.UNKNOWN;
        }
        Fence guard = state.against(wish.fence());
        if (guard != null) {
            return new Outcome.Fenced(guard);
        }
        return switch (wish) {
            case Wish.Read _ -> new Outcome.Found(state);
            case Wish.Write write -> judge(write, state);
        };
    }

    private static Outcome judge(Wish.Write write, State state) {
        if (!write.condition().holds(state)) {
            return new Outcome.ConditionFailed(state);
        }
        boolean deletesNothing = write.content() == null && !state.isPresent();
        return new Outcome.Written(deletesNothing ? null : write.version());
    }

    /** Whether all of it can be told of a state that is chosen, without another one. */
    boolean changesNothing(List<Proposal> proposals) {
        return !isChange && proposals.stream().allMatch(proposal -> proposal.sentIn() == null);
    }
}
