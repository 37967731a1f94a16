package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * An unreplicated in-memory model of strong keys. It applies each operation atomically, with the
 * production rules.
 */
public final class InMemoryRegisters {

    private final SortedMap<Key, RegisterState> states = new TreeMap<>();
    private Ballot promiseFloor = Ballot.NONE;
    private long roundCounter;

    /** The mutable states of all registers that have not been purged. */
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
