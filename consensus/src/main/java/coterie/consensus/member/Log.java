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

    /** One that knows of nothing. */
    public Log() {}

    /** The first slot that has not been learned. */
    public LogSlot nextSlot() {
        return nextSlot;
    }

    /** Those who vote in the next slot. */
    public Voters voters() {
        return voters;
    }

    /** The first slot of which it is known that they vote in it, and in all between. */
    public LogSlot votersSince() {
        return votersSince;
    }

    /** The last snapshot. */
    public Snapshot snapshot() {
        return snapshot;
    }

    /** What was chosen in the next slot. */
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

    /** Whether it would have an effect in the next slot. */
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

    /** Begins with that snapshot in place of all it held. */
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

    /** Entries from before the snapshot, kept for members that are a little behind. */
    public void retainEarlierEntries(SortedMap<LogSlot, Entry> earlierEntries) {
        entries.putAll(earlierEntries);
    }

    /** All that it says, in place of its entries, given what the commands have come to. */
    public Snapshot snapshot(LogSlot slot, Bytes state) {
        return new Snapshot(snapshot.generation(), slot, voters, List.copyOf(recentInOrder), state);
    }

    /** Puts a newer snapshot in the last one's place, and drops the entries before a slot. */
    public void truncate(Snapshot newSnapshot, LogSlot firstRetainedSlot) {
        snapshot = newSnapshot;
        entries.headMap(firstRetainedSlot).clear();
    }

    /** How many entries it holds. */
    public int size() {
        return entries.size();
    }

    /** What was chosen in that slot, unless it has been truncated or not been learned. */
    public @Nullable Entry entryAt(LogSlot slot) {
        return entries.get(slot);
    }

    /** What became of a proposal, if it was chosen lately. */
    public Snapshot.@Nullable Chosen findChosen(ProposalId id) {
        return recentProposals.get(id);
    }

    /**
     * Whether {@link #findChosen} knows of every slot in which this proposal can have counted so
     * far.
     */
    public boolean hasCompleteHistoryFor(ProposalId id) {
        return !id.createdAfter().plus(ProposalId.WINDOW_SLOTS + 1).isBefore(nextSlot);
    }

    /** Entries from that slot on, at least one if there is one. */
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
