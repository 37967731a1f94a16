package coterie.replication.strong.register;

import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What the replicas of strong keys are together: each wish is judged at one moment, by the real
 * rules.
 */
public final class IdealRegisters {

    private final SortedMap<Key, RegisterState> states = new TreeMap<>();
    private Ballot floor = Ballot.NONE;
    private long rounds;

    /** All that are not forgotten. */
    public SortedMap<Key, RegisterState> states() {
        return states;
    }

    public RegisterState state(Key key) {
        return states.getOrDefault(key, RegisterState.absent(floor));
    }

    public RegisterResult apply(Key key, RegisterOperation wish) {
        BatchResult judged =
                BatchResult.of(
                        List.of(new Proposal(wish, _ -> {})),
                        state(key),
                        new Ballot(1, ++rounds, 1),
                        () -> Value.NO_TIME);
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
