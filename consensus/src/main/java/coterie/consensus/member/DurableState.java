package coterie.consensus.member;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.Collections;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * The consensus state that a node keeps on disk. A node that has lost any of it starts {@link
 * #fresh} under a new incarnation, and its votes do not count until the log admits that
 * incarnation.
 *
 * @param incarnation the acceptor's random incarnation, never {@link Voters#UNKNOWN}
 * @param enrolled whether this initial member may vote in slot 1
 * @param notes the first incarnation seen of each other initial member
 * @param votes what the protocol has promised and accepted
 * @param snapshot the state before the entries
 * @param entries the chosen entries, without gaps, up to the last one learned; they may begin
 *     before the snapshot's slot
 */
public record DurableState(
        long incarnation,
        boolean enrolled,
        SortedMap<NodeId, Long> notes,
        VoterState votes,
        Snapshot snapshot,
        SortedMap<LogSlot, Entry> entries)
        implements LogState {

    /**
     * Copies.
     *
     * @throws IllegalArgumentException where the incarnation is none
     */
    public DurableState {
        if (incarnation == Voters.UNKNOWN) {
            throw new IllegalArgumentException(
                    "an acceptor's incarnation cannot be " + incarnation);
        }
        notes = Collections.unmodifiableSortedMap(new TreeMap<>(notes));
        entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    }

    /** A new acceptor's incarnation. */
    public static long newIncarnation(RandomGenerator random) {
        long incarnation = random.nextLong();
        return incarnation == Voters.UNKNOWN ? newIncarnation(random) : incarnation;
    }

    /**
     * That of a node which has cast no vote yet and knows what the snapshot says: a founder's, or,
     * with {@link Snapshot#NOTHING}, that of one that learns of the log from whomever it asks.
     */
    public static DurableState fresh(Snapshot snapshot, long incarnation) {
        return new DurableState(
                incarnation,
                false,
                new TreeMap<>(),
                VoterState.None.NONE,
                snapshot,
                new TreeMap<>());
    }

    /** The first slot that has not been learned. */
    public LogSlot next() {
        LogSlot covered = snapshot.slot();
        return entries.isEmpty() || entries.lastKey().isBefore(covered)
                ? covered.next()
                : entries.lastKey().next();
    }

    @Override
    public DurableState with(Write write) {
        return switch ((StateWrite) write) {
            case StateWrite.Began(DurableState state) -> state;
            case StateWrite.Voted(VoterState cast) ->
                    new DurableState(incarnation, enrolled, notes, cast, snapshot, entries);
            case StateWrite.Chosen(LogSlot slot, Entry entry) -> {
                SortedMap<LogSlot, Entry> longer = new TreeMap<>(entries);
                longer.put(slot, entry);
                yield holding(snapshot, longer);
            }
            case StateWrite.Snapshotted(Snapshot newer, LogSlot keptFrom) ->
                    holding(newer, entries.tailMap(keptFrom));
            case StateWrite.Noted(NodeId initialMember, long met) -> {
                SortedMap<NodeId, Long> more = new TreeMap<>(notes);
                more.put(initialMember, met);
                yield enrolling(enrolled, more);
            }
            case StateWrite.Enrolled() -> enrolling(true, notes);
        };
    }

    private DurableState holding(Snapshot newSnapshot, SortedMap<LogSlot, Entry> newEntries) {
        DurableState changed =
                new DurableState(incarnation, enrolled, notes, votes, newSnapshot, newEntries);
        return changed.with(new StateWrite.Voted(votes.from(changed.next())));
    }

    private DurableState enrolling(boolean mayVote, SortedMap<NodeId, Long> newNotes) {
        return new DurableState(incarnation, mayVote, newNotes, votes, snapshot, entries);
    }
}
