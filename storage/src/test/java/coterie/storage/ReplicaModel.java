package coterie.storage;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DotSource;
import coterie.storage.update.Merge;
import coterie.storage.update.SiblingLimits;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.Set;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A replica of one key that runs the real implementation next to a reference model. The model keeps
 * every dot that it has seen in a plain set, so it cannot share bugs with the compact vector clock
 * representation.
 */
final class ReplicaModel implements DotSource {

    private static final SiblingLimits UNLIMITED =
            new SiblingLimits(Integer.MAX_VALUE, Long.MAX_VALUE);

    /** A real causal context, together with the set of dots that it should cover. */
    record ModelContext(CausalContext context, Set<Dot> dots) {
        static final ModelContext EMPTY = new ModelContext(CausalContext.EMPTY, Set.of());
    }

    /** The complete state of a replica, which also serves as a replication message. */
    record State(RecordLookup current, Set<Dot> seenDots, Set<Dot> siblingDots, long sequence) {
        static final State NEW = new State(RecordLookup.Missing.MISSING, Set.of(), Set.of(), 0);

        Siblings siblings() {
            return current.siblings();
        }

        ModelContext context() {
            return new ModelContext(siblings().context(), seenDots);
        }
    }

    private final RandomGenerator random;
    private State synced = State.NEW;
    private State state = State.NEW;
    private long incarnation;
    private long sequence;

    ReplicaModel(RandomGenerator random) {
        this.random = random;
        this.incarnation = random.nextLong();
    }

    State state() {
        return state;
    }

    /**
     * Applies a client's write.
     *
     * @param clientContext the client's context, or null
     * @param superseded collects the dots that writes have superseded
     * @param written collects the written siblings
     * @return the client's new context
     */
    ModelContext write(
            @Nullable ModelContext clientContext,
            Value value,
            Set<Dot> superseded,
            Set<Sibling> written) {
        CoordinatedWrite write =
                new CoordinatedWrite(
                        clientContext == null ? null : clientContext.context(),
                        value,
                        7,
                        3,
                        UNLIMITED);
        Change change = write.apply(state.current(), this);
        assertThat(change).isInstanceOf(Change.Store.class);
        Change.Store store = (Change.Store) change;
        Dot dot =
                store.record().siblings().values().stream()
                        .map(Sibling::dot)
                        .filter(candidate ->
                                candidate.counter() == sequence
                                        && candidate.actor().incarnation() == incarnation)
                        .findFirst()
                        .orElseThrow();
        boolean coversAllLocal =
                clientContext == null
                        && (value instanceof Tombstone || state.siblings().isAbsent());
        Set<Dot> covered =
                coversAllLocal
                        ? state.seenDots()
                        : clientContext == null ? Set.of() : clientContext.dots();
        Set<Dot> siblingDots = new TreeSet<>(state.siblingDots());
        siblingDots.removeAll(covered);
        boolean replacedAllSiblings = siblingDots.isEmpty();
        siblingDots.add(dot);
        Set<Dot> seenDots = union(union(state.seenDots(), covered), Set.of(dot));
        superseded.addAll(covered);
        written.add(new Sibling(dot, 7, value));
        setState(new RecordLookup.Found(store.record()), seenDots, siblingDots);
        return new ModelContext(
                store.clientContext(),
                replacedAllSiblings ? seenDots : union(covered, Set.of(dot)));
    }

    void merge(State other) {
        Set<Dot> siblingDots = new TreeSet<>();
        for (Dot dot : union(state.siblingDots(), other.siblingDots())) {
            boolean isOnBothSides =
                    state.siblingDots().contains(dot) && other.siblingDots().contains(dot);
            boolean isUnseenLocally = !state.seenDots().contains(dot);
            boolean isUnseenByPeer = !other.seenDots().contains(dot);
            if (isOnBothSides || isUnseenLocally || isUnseenByPeer) {
                siblingDots.add(dot);
            }
        }
        StoredRecord record =
                switch (new Merge(new ReplicatedRecord(other.siblings(), 3), false)
                        .apply(state.current(), this)) {
                    case Change.Store store -> store.record();
                    case Change.Unchanged keep -> keep.record();
                    case Change.Remove _, Change.VersionMismatch _, Change.HintDropped _ ->
                            throw new AssertionError("unexpected result of a merge");
                    case Change.WriteRejection rejection ->
                            throw new AssertionError("rejected:" + rejection);
                };
        setState(
                new RecordLookup.Found(record),
                union(state.seenDots(), other.seenDots()),
                siblingDots);
    }

    private void setState(RecordLookup current, Set<Dot> seenDots, Set<Dot> siblingDots) {
        state = new State(current, seenDots, siblingDots, sequence);
    }

    void sync() {
        synced = state;
    }

    /** Loses the unsynced state, and continues under a new incarnation. */
    void crash() {
        state = synced;
        sequence = synced.sequence();
        renewIncarnation();
    }

    /** Simulates corruption of the record. The dot counter and the incarnation are unaffected. */
    void corruptRecord() {
        setState(RecordLookup.Corrupt.CORRUPT, Set.of(), Set.of());
        sync();
    }

    static Set<Dot> union(Set<Dot> first, Set<Dot> second) {
        Set<Dot> union = new TreeSet<>(first);
        union.addAll(second);
        return union;
    }

    @Override
    public long incarnation() {
        return incarnation;
    }

    @Override
    public long lastCounter() {
        return sequence;
    }

    @Override
    public long nextCounter() {
        // Skip some counters, as writes to the shard's other keys would.
        sequence += 1 + random.nextInt(3);
        return sequence;
    }

    @Override
    public void renewIncarnation() {
        incarnation = random.nextLong();
    }
}
