package coterie.replication.strong.register;

import coterie.ring.Key;
import coterie.ring.PartitionId;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import org.jspecify.annotations.Nullable;

/**
 * The promises that a replica keeps only in memory, which spares phase 1 its sync.
 *
 * <p>Such a promise never exceeds the partition's stored {@link PartitionState#high}. A restarted
 * replica refuses all ballots up to that bound, and so keeps every promise that it has forgotten.
 * Refusing more than was promised is always safe.
 */
public final class VolatilePromises {

    private final Map<PartitionId, Ballot> highAtStart = new HashMap<>();
    private final SequencedMap<Key, Ballot> promised = new LinkedHashMap<>();
    private Ballot epochStart = Ballot.NONE;

    /** Whether a stored state lets the ballot be promised in memory. */
    public static boolean isCovered(Ballot ballot, PartitionState stored) {
        return stored.whole() && !ballot.isAbove(stored.high());
    }

    public boolean isOpen(PartitionId partition) {
        return highAtStart.containsKey(partition);
    }

    /** Takes the stored bound, before the partition's first request since the start. */
    public void open(PartitionId partition, Ballot high) {
        highAtStart.putIfAbsent(partition, high);
    }

    /** A new epoch voids all earlier ballots, so their promises are no longer needed. */
    public void enter(long epoch) {
        if (epoch > epochStart.epoch()) {
            epochStart = Ballot.startOf(epoch);
            promised.clear();
        }
    }

    /** The refusal of a request that would break a promise, or null if the acceptor decides. */
    public AcceptorReply.@Nullable Refused refusal(
            PartitionId partition, Key key, AcceptorRequest request) {
        Ballot bound =
                Ballot.max(
                        highAtStart.getOrDefault(partition, Ballot.NONE),
                        promised.getOrDefault(key, epochStart));
        boolean isRefused =
                (request instanceof AcceptorRequest.Prepare(Ballot ballot)
                                && !ballot.isAbove(bound))
                        || (request instanceof AcceptorRequest.Accept accept
                                && bound.isAbove(accept.ballot()));
        return isRefused ? new AcceptorReply.Refused(bound) : null;
    }

    /** Promises a ballot that was not refused. */
    public void add(Key key, Ballot ballot) {
        promised.put(key, ballot);
    }

    /** The acceptor has durably answered, so it has stored a promise of at least that ballot. */
    public void stored(Key key, AcceptorRequest request) {
        Ballot ballot =
                switch (request) {
                    case AcceptorRequest.Prepare prepare -> prepare.ballot();
                    case AcceptorRequest.Accept accept -> accept.ballot();
                    default -> Ballot.NONE;
                };
        if (!promised.getOrDefault(key, ballot).isAbove(ballot)) {
            promised.remove(key);
        }
    }

    public int size() {
        return promised.size();
    }

    /**
     * Returns the oldest promise, and makes it the newest. It stays until it is {@link #stored}.
     */
    public Map.Entry<Key, Ballot> rotate() {
        Map.Entry<Key, Ballot> oldest = promised.pollFirstEntry();
        promised.put(oldest.getKey(), oldest.getValue());
        return oldest;
    }
}
