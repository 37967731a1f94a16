package coterie.replication.quorum;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Judges the four session guarantees and causal order. Each key has one writer, who numbers its
 * writes, and a session knows of each key the newest that it may count on. For one thread.
 */
public final class SessionHistory {

    /** One write, with all that its session knew before. */
    public static final class Write {
        private final int key;
        private final int number;
        private final boolean isDelete;
        private final Map<Integer, Integer> past;
        private boolean isAcknowledged;

        private Write(int key, int number, boolean isDelete, Map<Integer, Integer> past) {
            this.key = key;
            this.number = number;
            this.isDelete = isDelete;
            this.past = Map.copyOf(past);
        }

        /** Its value. */
        public int number() {
            return number;
        }
    }

    private final List<Write> writes = new ArrayList<>();
    private final Map<Integer, Map<Integer, Integer>> known = new HashMap<>();
    private final List<String> violations = new ArrayList<>();
    private int judged;

    private Map<Integer, Integer> knownTo(int session) {
        return known.computeIfAbsent(session, _ -> new HashMap<>());
    }

    /** Begins a write of a key that only this session writes. */
    public Write write(int session, int key, boolean isDelete) {
        writes.add(new Write(key, writes.size() + 1, isDelete, knownTo(session)));
        return writes.getLast();
    }

    public void acknowledged(int session, Write write) {
        write.isAcknowledged = true;
        learn(session, write);
    }

    private void learn(int session, Write write) {
        write.past.forEach((key, number) -> knownTo(session).merge(key, number, Math::max));
        knownTo(session).merge(write.key, write.number, Math::max);
    }

    /**
     * Judges a read. A write of unknown outcome may take effect after later ones, so it explains
     * any.
     *
     * @param newest the highest value among the siblings, or 0 where there is none
     */
    public void read(int session, int key, int newest) {
        int least = knownTo(session).getOrDefault(key, 0);
        if (least == 0 && newest == 0) {
            return;
        }
        judged++;
        writes.stream()
                .filter(one ->
                        one.key == key && (newest == 0 ? one.isDelete : one.number == newest))
                .filter(one -> one.number >= least || !one.isAcknowledged)
                .findFirst()
                .ifPresentOrElse(
                        one -> learn(session, one),
                        () ->
                                violations.add(
                                        "session "
                                                + session
                                                + " knew write "
                                                + least
                                                + " of key "
                                                + key
                                                + ", and read "
                                                + newest));
    }

    /** How many reads had something to show. */
    public int judged() {
        return judged;
    }

    public List<String> violations() {
        return violations;
    }
}
