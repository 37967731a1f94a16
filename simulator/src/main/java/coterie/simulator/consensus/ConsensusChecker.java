package coterie.simulator.consensus;

import coterie.consensus.Entry;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.ProposalId;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.member.LogEvent;
import coterie.consensus.member.StateWrite;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;

/**
 * Checks the events of a consensus run against the {@link ConsensusRule}s, and computes the run's
 * fingerprint.
 */
final class ConsensusChecker implements ConsensusObserver {

    private static final long GOLDEN = 0x9E37_79B9_7F4A_7C15L;

    private final LongSupplier clock;
    private final List<String> violations = new ArrayList<>();
    private final Set<ConsensusRule> broken = EnumSet.noneOf(ConsensusRule.class);
    private final Set<LogEvent> events = EnumSet.noneOf(LogEvent.class);
    private final Map<LogSlot, Entry> chosen = new TreeMap<>();
    private final NavigableMap<Long, LogSlot> lastChosenBy = new TreeMap<>();
    private final Map<ProposalId, Entry> proposed = new TreeMap<>();
    private final Map<ProposalId, ProposalOutcome> outcomes = new TreeMap<>();
    private String longest = "";
    private long hash = GOLDEN;

    ConsensusChecker(LongSupplier clock) {
        this.clock = clock;
    }

    List<String> violations() {
        return violations;
    }

    Set<ConsensusRule> broken() {
        return broken;
    }

    Set<LogEvent> events() {
        return events;
    }

    long hash() {
        return hash;
    }

    private void violated(ConsensusRule rule, String what) {
        broken.add(rule);
        violations.add(clock.getAsLong() / 1_000_000 + " ms: " + rule + ": " + what);
    }

    // The finalizer of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014) spreads each bit over all.
    private void mix(long value) {
        long z = hash * 31 + value + clock.getAsLong();
        z = (z ^ (z >>> 30)) * 0xBF58_476D_1CE4_E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D0_49BB_1331_11EBL;
        hash = z ^ (z >>> 31);
    }

    void proposes(Entry entry) {
        proposed.put(entry.id(), entry);
    }

    @Override
    public void decided(NodeId node, LogNotification.Learned message) {
        mustBeOnlyOne(node, message.slot(), message.entry());
        Map.Entry<Long, LogSlot> last = lastChosenBy.lastEntry();
        if (last == null || last.getValue().isBefore(message.slot())) {
            lastChosenBy.put(clock.getAsLong(), message.slot());
        }
    }

    private void mustBeOnlyOne(NodeId node, LogSlot slot, Entry entry) {
        Entry first = chosen.putIfAbsent(slot, entry);
        if (first != null && !first.equals(entry)) {
            violated(
                    ConsensusRule.ONE_DECISION_PER_SLOT,
                    node
                            + ", slot "
                            + slot
                            + ": "
                            + ConsensusFormatter.of(entry)
                            + " after "
                            + ConsensusFormatter.of(first));
        }
    }

    @Override
    public void sent(NodeId from, NodeId to, LogMessage message, boolean lost) {
        mix(from.hashCode() * 31L + to.hashCode());
        mix(message.hashCode() + (lost ? 1 : 0));
    }

    @Override
    public void stored(NodeId node, StateWrite record) {
        mix(node.hashCode() + 31L * record.getClass().getSimpleName().hashCode());
    }

    @Override
    public void noticed(NodeId node, LogNotification notice, RecordingStateMachine ledger) {
        switch (notice) {
            case LogNotification.Learned learned -> {
                mustBeOnlyOne(node, learned.slot(), learned.entry());
                compare(node, ledger);
            }
            case LogNotification.Installed _ -> compare(node, ledger);
            case LogNotification.LeadershipConfirmed confirmed -> {
                Map.Entry<Long, LogSlot> before = lastChosenBy.lowerEntry(confirmed.sinceNanos());
                if (before != null && !before.getValue().isBefore(confirmed.next())) {
                    violated(
                            ConsensusRule.NO_LEADER_IS_DECEIVED,
                            node + " in " + confirmed + " after " + before);
                }
            }
            case ProposalOutcome outcome -> {
                if (outcomes.put(outcome.id(), outcome) != null) {
                    violated(ConsensusRule.OUTCOMES_ARE_TRUE, "two outcomes of " + outcome.id());
                }
            }
        }
    }

    private void compare(NodeId node, RecordingStateMachine ledger) {
        String lines = ledger.lines();
        if (lines.startsWith(longest)) {
            longest = lines;
        } else if (!longest.startsWith(lines)) {
            violated(
                    ConsensusRule.STATES_AGREE,
                    node + " has\n" + lines + "another has\n" + longest);
        }
    }

    @Override
    public void counted(NodeId node, LogEvent event) {
        events.add(event);
        mix(event.name().hashCode());
    }

    @Override
    public void happened(NodeId node, String what) {
        mix(what.hashCode());
    }

    @Override
    public void broke(NodeId node, RuntimeException why) {
        violated(ConsensusRule.NO_NODE_BREAKS, node + ": " + why);
    }

    /** All is over, and all hosts have had time to make good. */
    void close(List<ConsensusHost> hosts, List<ProposalId> last) {
        for (ProposalId id : last) {
            if (!(outcomes.get(id) instanceof ProposalOutcome.Decided)) {
                violated(ConsensusRule.PROGRESS_IS_MADE, id + " ended as " + outcomes.get(id));
            }
        }
        for (ConsensusHost host : hosts) {
            compare(host.self(), host.ledger());
            if (!host.ledger().lines().equals(longest)) {
                violated(
                        ConsensusRule.PROGRESS_IS_MADE,
                        host.self() + " has not learned everything");
            }
        }
        List<String> commands =
                longest.lines().map(line -> line.substring(line.indexOf(' ') + 1)).toList();
        if (new HashSet<>(commands).size() != commands.size()) {
            violated(ConsensusRule.APPLIED_ONCE, longest);
        }
        outcomes.values().forEach(outcome -> mustBeTrue(outcome, new HashSet<>(commands)));
    }

    private void mustBeTrue(ProposalOutcome outcome, Set<String> applied) {
        if (proposed.get(outcome.id()) instanceof Entry.Command command) {
            boolean done = applied.contains(ConsensusFormatter.of(command));
            boolean told =
                    switch (outcome) {
                        case ProposalOutcome.Decided _ -> done;
                        case ProposalOutcome.Ineffective _, ProposalOutcome.Refused _ -> !done;
                        case ProposalOutcome.Unknown _ -> true;
                    };
            if (!told) {
                violated(
                        ConsensusRule.OUTCOMES_ARE_TRUE,
                        outcome + " of " + ConsensusFormatter.of(command));
            }
        }
    }
}
