package coterie.replication.strong.register;

import java.util.ArrayList;
import java.util.List;

/**
 * A register's recent writes. A proposer that received no votes uses them to find out whether its
 * write took effect.
 *
 * @param runs oldest first
 * @param forgotten the highest ballot of a write that has been evicted
 */
public record RecentWrites(List<Run> runs, Ballot forgotten) {

    /** So many runs are remembered, and all of the last round. */
    static final int MAX_RUNS = 4;

    /** Consecutively numbered writes of one proposer in one ballot. */
    public record Run(Ballot ballot, long life, long first, long last) {

        private boolean has(Version version) {
            return life == version.life() && first <= version.number() && version.number() <= last;
        }

        private boolean isFollowedBy(Version version, Ballot by) {
            return ballot.equals(by) && life == version.life() && version.number() == last + 1;
        }
    }

    public RecentWrites {
        runs = List.copyOf(runs);
    }

    /** Of no write. */
    static RecentWrites since(Ballot forgotten) {
        return new RecentWrites(List.of(), forgotten);
    }

    boolean has(Version version) {
        for (Run run : runs) {
            if (run.has(version)) {
                return true;
            }
        }
        return false;
    }

    /** The same with one more write. */
    RecentWrites plus(Version version, Ballot ballot) {
        List<Run> more = new ArrayList<>(runs);
        if (!more.isEmpty() && more.getLast().isFollowedBy(version, ballot)) {
            Run last = more.removeLast();
            more.add(new Run(ballot, last.life(), last.first(), version.number()));
            return new RecentWrites(more, forgotten);
        }
        more.add(new Run(ballot, version.life(), version.number(), version.number()));
        Ballot gone = forgotten;
        while (more.size() > MAX_RUNS && !more.getFirst().ballot().equals(ballot)) {
            gone = Ballot.max(gone, more.removeFirst().ballot());
        }
        return new RecentWrites(more, gone);
    }
}
