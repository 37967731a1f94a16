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
public final class InMemoryRegisters {

    private final SortedMap<Key, RegisterState> states = new TreeMap<>();
    private Ballot promiseFloor = Ballot.NONE;
    private long roundCounter;

    /** All that are not forgotten. */
    public SortedMap<Key, RegisterState> states() {
        return states;
    }

    public RegisterState state(Key key) {
        return states.getOrDefault(key, RegisterState.absent(promiseFloor));
    }

    public RegisterResult apply(Key key, RegisterOperation operation) {
        BatchResult result =
                BatchResult.of(
                        List.of(new Proposal(operation, _ -> {})),
                        state(key),
                        new Ballot(1, ++roundCounter, 1),
                        () -> Value.NO_TIME);
        if (result.needsVote()) {
            states.put(key, result.newState());
        }
        return result.outcomes().getFirst();
    }

    public void purge(Key key) {
        states.remove(key);
        promiseFloor = new Ballot(1, ++roundCounter, 1);
    }
}
