package coterie.cli.backup;

import coterie.cli.api.ProblemException;
import coterie.cli.backup.ClusterSnapshot.FailedAttemptException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Decides whether a cluster backup starts again, and without which members. A member is left out
 * only after a whole round of attempts has failed, so that a brief delay costs no data.
 */
final class BackupRetries {

    private static final int ATTEMPTS_PER_ROUND = 4;

    /** Each attempt delays the writes of the whole cluster. */
    private static final int MAX_ATTEMPTS = 3 * ATTEMPTS_PER_ROUND;

    private final boolean allowsMissing;
    private final SortedMap<String, Lateness> lateInRound = new TreeMap<>();
    private final SortedMap<String, String> leftOut = new TreeMap<>();
    private int attempts;

    private record Lateness(int count, String lastCause) {}

    BackupRetries(boolean allowsMissing) {
        this.allowsMissing = allowsMissing;
    }

    /** The members that the next attempt leaves out, each with a line that says why. */
    Map<String, String> leftOut() {
        return Collections.unmodifiableMap(leftOut);
    }

    /**
     * @throws ProblemException if no attempt follows
     */
    void onFailure(Set<String> participants, FailedAttemptException failure) {
        failure.lateMembers().forEach(this::countLateness);
        if (++attempts % ATTEMPTS_PER_ROUND != 0) {
            return;
        }
        List<String> slow = slowMembers();
        boolean canLeaveOut = !slow.isEmpty() && !slow.containsAll(participants);
        if (!canLeaveOut || !allowsMissing || attempts == MAX_ATTEMPTS) {
            String advice =
                    canLeaveOut && !allowsMissing
                            ? "\nuse --allow-missing to back up without " + String.join(", ", slow)
                            : "";
            throw new ProblemException(
                    "backup-failed: %s attempts failed, the last with: %s%s"
                            .formatted(attempts, failure.getMessage(), advice));
        }
        lateInRound.keySet().retainAll(slow);
        lateInRound.forEach((member, late) ->
                leftOut.put(
                        member,
                        "%s did not pause in time in %s of %s attempts (%s)"
                                .formatted(
                                        member,
                                        late.count(),
                                        ATTEMPTS_PER_ROUND,
                                        late.lastCause())));
        lateInRound.clear();
    }

    private void countLateness(String member, String cause) {
        Lateness before = lateInRound.get(member);
        lateInRound.put(member, new Lateness(before == null ? 1 : before.count() + 1, cause));
    }

    /**
     * The members that were always late. Otherwise only the one that was late most often, because
     * the others may then succeed. Being late once is no evidence.
     */
    private List<String> slowMembers() {
        int most = lateInRound.values().stream().mapToInt(Lateness::count).max().orElse(0);
        return lateInRound.entrySet().stream()
                .filter(member -> most > 1 && member.getValue().count() == most)
                .map(Map.Entry::getKey)
                .limit(most == ATTEMPTS_PER_ROUND ? lateInRound.size() : 1)
                .toList();
    }
}
