package coterie.replication.quorum;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Checks the four session guarantees and causal order. Each key has one writing session, and writes
 * are numbered in order. For each session and key, the checker tracks the newest write that later
 * reads must reflect. Not thread-safe.
 */
public final class SessionHistory {

    /** One write, with the writes that its session had observed before it. */
    public static final class Write {
        private final int key;
        private final int number;
        private final boolean isDelete;
        private final Map<Integer, Integer> dependencies;
        private boolean isAcknowledged;

        private Write(int key, int number, boolean isDelete, Map<Integer, Integer> dependencies) {
            this.key = key;
            this.number = number;
            this.isDelete = isDelete;
            this.dependencies = Map.copyOf(dependencies);
        }

        /** The write's sequence number, which is also the value written. */
        public int number() {
            return number;
        }
    }

    private final List<Write> writes = new ArrayList<>();
    private final Map<Integer, Map<Integer, Integer>> observedBySession = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private int checkedReads;

    private Map<Integer, Integer> observedBy(int session) {
        return observedBySession.computeIfAbsent(session, _ -> new HashMap<>());
    }

    /** Begins a write of a key that only this session writes. */
    public Write beginWrite(int session, int key, boolean isDelete) {
        writes.add(new Write(key, writes.size() + 1, isDelete, observedBy(session)));
        return writes.getLast();
    }

    public void recordAcknowledgement(int session, Write write) {
        write.isAcknowledged = true;
        observe(session, write);
    }

    private void observe(int session, Write write) {
        write.dependencies.forEach(
                (key, number) -> observedBy(session).merge(key, number, Math::max));
        observedBy(session).merge(write.key, write.number, Math::max);
    }

    /**
     * Checks a read. An unacknowledged write may take effect after later writes, so reading it is
     * always allowed.
     *
     * @param newest the highest value among the siblings, or 0 if there is none
     */
    public void checkRead(int session, int key, int newest) {
        int minimumExpected = observedBy(session).getOrDefault(key, 0);
        if (minimumExpected == 0 && newest == 0) {
            return;
        }
        checkedReads++;
        writes.stream()
                .filter(write ->
                        write.key == key && (newest == 0 ? write.isDelete : write.number == newest))
                .filter(write -> write.number >= minimumExpected || !write.isAcknowledged)
                .findFirst()
                .ifPresentOrElse(
                        write -> observe(session, write),
                        () ->
                                violations.add(
                                        "session "
                                                + session
                                                + " had observed write "
                                                + minimumExpected
                                                + " of key "
                                                + key
                                                + ", but then read "
                                                + newest));
    }

    /**
     * The number of reads checked, excluding empty reads of keys for which the session has observed
     * no write.
     */
    public int checkedReads() {
        return checkedReads;
    }

    public List<String> violations() {
        return violations;
    }
}
