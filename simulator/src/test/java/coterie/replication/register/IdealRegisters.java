package coterie.replication.register;

import coterie.ring.Key;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the replicas of strong keys are together: each wish is judged at one moment, by the real
 * rules.
 */
public final class IdealRegisters {

    private final SortedMap<Key, State> states = new TreeMap<>();
    private Ballot floor = Ballot.NONE;
    private long rounds;

    /** All that are not forgotten. */
    public SortedMap<Key, State> states() {
        return states;
    }

    public State state(Key key) {
        return states.getOrDefault(key, State.absent(floor));
    }

    public Outcome apply(Key key, Wish wish) {
        Judgement judged =
                Judgement.of(
                        List.of(new Proposal(wish, _ -> {})),
                        state(key),
                        new Ballot(1, ++rounds, 1));
        if (judged.isChange()) {
            states.put(key, judged.after());
        }
        return judged.outcomes().getFirst();
    }

    public void forget(Key key) {
        states.remove(key);
        floor = new Ballot(1, ++rounds, 1);
    }
}
