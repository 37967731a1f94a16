package coterie.consensus.paxos;

import coterie.consensus.Bytes;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.Log;
import coterie.consensus.member.VoterState;
import coterie.ring.NodeId;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Forces a new generation of the log after most voters have been permanently lost.
 *
 * <p>The survivors are a minority, so they can neither choose entries nor determine for certain
 * what was chosen. The new generation takes the longest log among them, plus the vote with the
 * highest ballot in the next slot, which may have been chosen. It appoints the new voters without a
 * vote. An entry that only the lost nodes had learned is lost, so an operator must request the
 * recovery. The generation number fences off lost nodes that return.
 */
public final class ForcedRecovery {

    private ForcedRecovery() {}

    /**
     * Returns the new durable state of each survivor. It must be installed on at least a majority
     * of the new voters. Other nodes adopt the new generation when they learn of it.
     *
     * @param survivors the current durable state of each surviving node
     * @param voters the new voters, which must all be survivors
     * @param commands the first commands of the new generation
     * @throws IllegalArgumentException if there are no voters, or a voter is not a survivor
     * @throws IllegalStateException if survivors have learned different entries in one slot
     */
    public static SortedMap<NodeId, DurableState> recover(
            SortedMap<NodeId, DurableState> survivors,
            Collection<NodeId> voters,
            List<Bytes> commands,
            RandomGenerator random) {
        if (voters.isEmpty() || !survivors.keySet().containsAll(voters)) {
            throw new IllegalArgumentException(
                    "voters "
                            + voters
                            + " must be a non-empty subset of the survivors "
                            + survivors.keySet());
        }
        DurableState longest = longestLog(survivors);
        survivors.values().forEach(survivor -> requireConsistentLogs(longest, survivor));
        Log log = replay(longest);
        SortedMap<LogSlot, Entry> entries = new TreeMap<>(longest.entries());
        Vote vote = highestVote(survivors, longest);
        if (vote != null) {
            entries.put(log.nextSlot(), vote.entry());
            log.append(vote.entry());
        }
        SortedMap<NodeId, Long> incarnations = new TreeMap<>();
        Voters newVoters = Voters.EMPTY;
        for (NodeId node : survivors.keySet()) {
            long incarnation = DurableState.newIncarnation(random);
            incarnations.put(node, incarnation);
            newVoters = voters.contains(node) ? newVoters.with(node, incarnation) : newVoters;
        }
        NodeId proposer = incarnations.firstKey();
        for (Bytes command : commands) {
            Entry entry = new Entry.Command(newProposalId(proposer, log, random), command);
            entries.put(log.nextSlot(), entry);
            log.append(entry);
        }
        ProposalId id = newProposalId(proposer, log, random);
        entries.put(log.nextSlot(), new Entry.ChangeVoters(id, log.voters(), newVoters));
        return statesForNewGeneration(
                longest.generation().next(random.nextLong()), longest, entries, incarnations);
    }

    private static ProposalId newProposalId(NodeId proposer, Log log, RandomGenerator random) {
        return new ProposalId(proposer, random.nextLong(), log.nextSlot().plus(-1));
    }

    private static DurableState longestLog(Map<NodeId, DurableState> survivors) {
        Comparator<DurableState> order =
                Comparator.comparing(DurableState::generation)
                        .thenComparing(DurableState::nextSlot);
        return survivors.values().stream().max(order).orElseThrow();
    }

    private static void requireConsistentLogs(DurableState longest, DurableState other) {
        if (other.generation().equals(longest.generation())) {
            other.entries()
                    .forEach((slot, entry) -> {
                        Entry expectedEntry = longest.entries().getOrDefault(slot, entry);
                        if (!expectedEntry.equals(entry)) {
                            throw new IllegalStateException("two entries in slot " + slot);
                        }
                    });
        }
    }

    private static Log replay(DurableState state) {
        Log log = new Log();
        log.install(state.snapshot());
        state.entries().tailMap(state.snapshot().slot().next()).values().forEach(log::append);
        return log;
    }

    private static @Nullable Vote highestVote(
            SortedMap<NodeId, DurableState> survivors, DurableState longest) {
        Vote highest = null;
        for (DurableState survivor : survivors.values()) {
            Vote vote = AcceptorState.of(survivor).accepted();
            if (vote != null
                    && survivor.generation().equals(longest.generation())
                    && vote.slot().equals(longest.nextSlot())
                    && (highest == null || highest.ballot().isBelow(vote.ballot()))) {
                highest = vote;
            }
        }
        return highest;
    }

    private static SortedMap<NodeId, DurableState> statesForNewGeneration(
            Generation generation,
            DurableState longest,
            SortedMap<LogSlot, Entry> entries,
            SortedMap<NodeId, Long> incarnations) {
        SortedMap<NodeId, DurableState> states = new TreeMap<>();
        incarnations.forEach((node, incarnation) ->
                states.put(
                        node,
                        new DurableState(
                                incarnation,
                                false,
                                new TreeMap<>(),
                                VoterState.None.NONE,
                                longest.snapshot().withGeneration(generation),
                                entries)));
        return states;
    }
}
