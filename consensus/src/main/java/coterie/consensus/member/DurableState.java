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
 * @param incarnation the acceptor's random incarnation, never {@link Voters#UNKNOWN_INCARNATION}
 * @param enrolled whether this initial member may vote in slot 1
 * @param firstIncarnations the first incarnation seen of each other initial member
 * @param votes what the protocol has promised and accepted
 * @param snapshot the state before the entries
 * @param entries the chosen entries, without gaps, up to the last one learned; they may begin
 *     before the snapshot's slot
 */
public record DurableState(
        long incarnation,
        boolean enrolled,
        SortedMap<NodeId, Long> firstIncarnations,
        VoterState votes,
        Snapshot snapshot,
        SortedMap<LogSlot, Entry> entries)
        implements LogState {

    /**
     * @throws IllegalArgumentException if the incarnation is {@link Voters#UNKNOWN_INCARNATION}
     */
    public DurableState {
        if (incarnation == Voters.UNKNOWN_INCARNATION) {
            throw new IllegalArgumentException(
                    "an acceptor's incarnation cannot be " + incarnation);
        }
        firstIncarnations = Collections.unmodifiableSortedMap(new TreeMap<>(firstIncarnations));
        entries = Collections.unmodifiableSortedMap(new TreeMap<>(entries));
    }

    public static long newIncarnation(RandomGenerator random) {
        long incarnation = random.nextLong();
        return incarnation == Voters.UNKNOWN_INCARNATION ? newIncarnation(random) : incarnation;
    }

    /**
     * Returns the state of a node that has never voted. An initial member passes the bootstrap
     * snapshot. A joining node passes {@link Snapshot#EMPTY}, and fetches the log from a peer.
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
    public LogSlot nextSlot() {
        LogSlot snapshotSlot = snapshot.slot();
        return entries.isEmpty() || entries.lastKey().isBefore(snapshotSlot)
                ? snapshotSlot.next()
                : entries.lastKey().next();
    }

    @Override
    public DurableState with(Write write) {
        return switch ((StateWrite) write) {
            case StateWrite.StateReplaced(DurableState state) -> state;
            case StateWrite.Voted(VoterState newVotes) ->
                    new DurableState(
                            incarnation, enrolled, firstIncarnations, newVotes, snapshot, entries);
            case StateWrite.Chosen(LogSlot slot, Entry entry) -> {
                SortedMap<LogSlot, Entry> newEntries = new TreeMap<>(entries);
                newEntries.put(slot, entry);
                yield withLog(snapshot, newEntries);
            }
            case StateWrite.Snapshotted(Snapshot newSnapshot, LogSlot firstRetainedSlot) ->
                    withLog(newSnapshot, entries.tailMap(firstRetainedSlot));
            case StateWrite.IncarnationSeen(NodeId initialMember, long memberIncarnation) -> {
                SortedMap<NodeId, Long> newIncarnations = new TreeMap<>(firstIncarnations);
                newIncarnations.put(initialMember, memberIncarnation);
                yield withEnrolment(enrolled, newIncarnations);
            }
            case StateWrite.Enrolled() -> withEnrolment(true, firstIncarnations);
        };
    }

    private DurableState withLog(Snapshot newSnapshot, SortedMap<LogSlot, Entry> newEntries) {
        DurableState changed =
                new DurableState(
                        incarnation, enrolled, firstIncarnations, votes, newSnapshot, newEntries);
        return changed.with(new StateWrite.Voted(votes.discardBefore(changed.nextSlot())));
    }

    private DurableState withEnrolment(
            boolean isEnrolled, SortedMap<NodeId, Long> newIncarnations) {
        return new DurableState(incarnation, isEnrolled, newIncarnations, votes, snapshot, entries);
    }
}
