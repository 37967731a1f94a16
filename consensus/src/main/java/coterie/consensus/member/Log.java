package coterie.consensus.member;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The chosen entries that this node has learned: a snapshot and the entries after it, without gaps.
 * It determines the voters of the next slot, and which proposals have taken effect.
 */
public final class Log {

    private final SortedMap<LogSlot, Entry> entries = new TreeMap<>();
    private final SortedMap<ProposalId, Snapshot.Chosen> recentProposals = new TreeMap<>();
    private final Deque<Snapshot.Chosen> recentInOrder = new ArrayDeque<>();
    private Snapshot snapshot = Snapshot.EMPTY;
    private LogSlot nextSlot = LogSlot.FIRST;
    private Voters voters = Voters.EMPTY;
    private LogSlot votersSince = LogSlot.FIRST;

    /** Creates an empty log. */
    public Log() {}

    /** The first slot that has not been learned. */
    public LogSlot nextSlot() {
        return nextSlot;
    }

    /** Returns the voters of the next slot. */
    public Voters voters() {
        return voters;
    }

    /** Returns the earliest slot since which the voters are known to be unchanged. */
    public LogSlot votersSince() {
        return votersSince;
    }

    /** The last snapshot. */
    public Snapshot snapshot() {
        return snapshot;
    }

    /** Appends the entry that was chosen in the next slot. */
    public LogNotification.Learned append(Entry entry) {
        LogSlot slot = nextSlot;
        boolean effective = isEffective(entry);
        entries.put(slot, entry);
        nextSlot = slot.next();
        if (!recentProposals.containsKey(entry.id())) {
            addRecentProposal(new Snapshot.Chosen(entry.id(), slot, effective));
        }
        if (effective && entry instanceof Entry.ChangeVoters change) {
            voters = change.after();
            votersSince = nextSlot;
        }
        return new LogNotification.Learned(slot, entry, effective);
    }

    /** Whether the entry would take effect if it were chosen in the next slot. */
    public boolean isEffective(Entry entry) {
        ProposalId id = entry.id();
        boolean isWithinWindow =
                id.createdAfter().isBefore(nextSlot) && !id.lastValidSlot().isBefore(nextSlot);
        boolean isFirstOccurrence = !recentProposals.containsKey(id);
        return isWithinWindow
                && isFirstOccurrence
                && switch (entry) {
                    case Entry.Command _ -> true;
                    case Entry.ChangeVoters change -> change.before().equals(voters);
                };
    }

    private void addRecentProposal(Snapshot.Chosen chosen) {
        recentProposals.put(chosen.id(), chosen);
        recentInOrder.addLast(chosen);
        while (recentInOrder.getFirst().slot().plus(ProposalId.WINDOW_SLOTS).isBefore(nextSlot)) {
            recentProposals.remove(recentInOrder.removeFirst().id());
        }
    }

    /** Replaces the entire log with the snapshot. */
    public void install(Snapshot newSnapshot) {
        entries.clear();
        recentProposals.clear();
        recentInOrder.clear();
        snapshot = newSnapshot;
        nextSlot = newSnapshot.slot().next();
        voters = newSnapshot.voters();
        votersSince = nextSlot;
        newSnapshot.recentProposals().forEach(this::addRecentProposal);
    }

    /** Adds entries that the snapshot already covers, to serve members that lag slightly. */
    public void retainEarlierEntries(SortedMap<LogSlot, Entry> earlierEntries) {
        entries.putAll(earlierEntries);
    }

    /** Creates a snapshot of the log with the given state of the state machine. */
    public Snapshot snapshot(LogSlot slot, Bytes state) {
        return new Snapshot(snapshot.generation(), slot, voters, List.copyOf(recentInOrder), state);
    }

    /** Replaces the snapshot, and drops the entries before {@code firstRetainedSlot}. */
    public void truncate(Snapshot newSnapshot, LogSlot firstRetainedSlot) {
        snapshot = newSnapshot;
        entries.headMap(firstRetainedSlot).clear();
    }

    /** Returns the number of retained entries. */
    public int size() {
        return entries.size();
    }

    /** Returns the slot's entry, or null if it has been truncated or not yet learned. */
    public @Nullable Entry entryAt(LogSlot slot) {
        return entries.get(slot);
    }

    /** Returns the result of a recently chosen proposal, or null. */
    public Snapshot.@Nullable Chosen findChosen(ProposalId id) {
        return recentProposals.get(id);
    }

    /**
     * Whether {@link #findChosen} still covers every slot in which the proposal could have taken
     * effect.
     */
    public boolean hasCompleteHistoryFor(ProposalId id) {
        return !id.createdAfter().plus(ProposalId.WINDOW_SLOTS + 1).isBefore(nextSlot);
    }

    /**
     * Returns up to {@code maxBytes} of entries, starting at the slot. The first entry is included
     * whatever its size.
     */
    public List<Entry> batch(LogSlot from, int maxBytes) {
        List<Entry> batch = new ArrayList<>();
        long bytes = 0;
        for (Entry entry : entries.tailMap(from).values()) {
            bytes += entry.sizeBytes();
            if (bytes > maxBytes && !batch.isEmpty()) {
                break;
            }
            batch.add(entry);
        }
        return batch;
    }
}
