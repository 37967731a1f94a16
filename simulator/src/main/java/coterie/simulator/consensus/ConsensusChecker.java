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

    private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;

    private final LongSupplier clock;
    private final List<String> violations = new ArrayList<>();
    private final Set<ConsensusRule> violatedRules = EnumSet.noneOf(ConsensusRule.class);
    private final Set<LogEvent> events = EnumSet.noneOf(LogEvent.class);
    private final Map<LogSlot, Entry> chosen = new TreeMap<>();
    private final NavigableMap<Long, LogSlot> highestChosenSlotByTime = new TreeMap<>();
    private final Map<ProposalId, Entry> proposed = new TreeMap<>();
    private final Map<ProposalId, ProposalOutcome> outcomes = new TreeMap<>();
    private String longestLog = "";
    private long hash = GOLDEN_RATIO;

    ConsensusChecker(LongSupplier clock) {
        this.clock = clock;
    }

    List<String> violations() {
        return violations;
    }

    Set<ConsensusRule> violatedRules() {
        return violatedRules;
    }

    Set<LogEvent> events() {
        return events;
    }

    long hash() {
        return hash;
    }

    private void reportViolation(ConsensusRule rule, String description) {
        violatedRules.add(rule);
        violations.add(clock.getAsLong() / 1_000_000 + " ms: " + rule + ": " + description);
    }

    // Uses the finalizer of SplitMix64 (Steele, Lea and Flood, OOPSLA 2014), so that each input bit
    // affects all output bits.
    private void mix(long value) {
        long z = hash * 31 + value + clock.getAsLong();
        z = (z ^ (z >>> 30)) * 0xBF58_476D_1CE4_E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D0_49BB_1331_11EBL;
        hash = z ^ (z >>> 31);
    }

    void recordProposal(Entry entry) {
        proposed.put(entry.id(), entry);
    }

    @Override
    public void onDecided(NodeId node, LogNotification.Learned message) {
        checkSingleDecision(node, message.slot(), message.entry());
        Map.Entry<Long, LogSlot> last = highestChosenSlotByTime.lastEntry();
        if (last == null || last.getValue().isBefore(message.slot())) {
            highestChosenSlotByTime.put(clock.getAsLong(), message.slot());
        }
    }

    private void checkSingleDecision(NodeId node, LogSlot slot, Entry entry) {
        Entry first = chosen.putIfAbsent(slot, entry);
        if (first != null && !first.equals(entry)) {
            reportViolation(
                    ConsensusRule.ONE_DECISION_PER_SLOT,
                    node
                            + ", slot "
                            + slot
                            + ": "
                            + ConsensusFormatter.of(entry)
                            + " conflicts with the earlier decision "
                            + ConsensusFormatter.of(first));
        }
    }

    @Override
    public void onSent(NodeId from, NodeId to, LogMessage message, boolean lost) {
        mix(from.hashCode() * 31L + to.hashCode());
        mix(message.hashCode() + (lost ? 1 : 0));
    }

    @Override
    public void onStored(NodeId node, StateWrite record) {
        mix(node.hashCode() + 31L * record.getClass().getSimpleName().hashCode());
    }

    @Override
    public void onNotification(
            NodeId node, LogNotification notification, RecordingStateMachine stateMachine) {
        switch (notification) {
            case LogNotification.Learned learned -> {
                checkSingleDecision(node, learned.slot(), learned.entry());
                checkStateIsConsistent(node, stateMachine);
            }
            case LogNotification.SnapshotInstalled _ -> checkStateIsConsistent(node, stateMachine);
            case LogNotification.LeadershipConfirmed confirmed -> {
                Map.Entry<Long, LogSlot> chosenEarlier =
                        highestChosenSlotByTime.lowerEntry(confirmed.sinceNanos());
                if (chosenEarlier != null
                        && !chosenEarlier.getValue().isBefore(confirmed.nextSlot())) {
                    reportViolation(
                            ConsensusRule.CONFIRMED_LEADER_IS_CURRENT,
                            node
                                    + " reported "
                                    + confirmed
                                    + " without knowing the chosen slot "
                                    + chosenEarlier);
                }
            }
            case ProposalOutcome outcome -> {
                if (outcomes.put(outcome.id(), outcome) != null) {
                    reportViolation(
                            ConsensusRule.REPORTED_OUTCOMES_ARE_CORRECT,
                            "two outcomes of " + outcome.id());
                }
            }
        }
    }

    private void checkStateIsConsistent(NodeId node, RecordingStateMachine stateMachine) {
        String lines = stateMachine.appliedCommands();
        if (lines.startsWith(longestLog)) {
            longestLog = lines;
        } else if (!longestLog.startsWith(lines)) {
            reportViolation(
                    ConsensusRule.STATES_AGREE,
                    node + " has\n" + lines + "but another node has\n" + longestLog);
        }
    }

    @Override
    public void onEvent(NodeId node, LogEvent event) {
        events.add(event);
        mix(event.name().hashCode());
    }

    @Override
    public void onHostAction(NodeId node, String description) {
        mix(description.hashCode());
    }

    @Override
    public void onException(NodeId node, RuntimeException cause) {
        reportViolation(ConsensusRule.NO_NODE_THROWS, node + ": " + cause);
    }

    boolean haveEnded(List<ProposalId> proposals) {
        return outcomes.keySet().containsAll(proposals);
    }

    /** Called at the end of a run, after all hosts have had time to catch up. */
    void checkFinalState(List<ConsensusHost> hosts, List<ProposalId> finalProposals) {
        for (ProposalId id : finalProposals) {
            if (!(outcomes.get(id) instanceof ProposalOutcome.Decided)) {
                reportViolation(
                        ConsensusRule.PROGRESS_IS_MADE, id + " ended as " + outcomes.get(id));
            }
        }
        for (ConsensusHost host : hosts) {
            checkStateIsConsistent(host.self(), host.stateMachine());
            if (!host.stateMachine().appliedCommands().equals(longestLog)) {
                reportViolation(
                        ConsensusRule.PROGRESS_IS_MADE,
                        host.self() + " has not learned all chosen entries");
            }
        }
        List<String> commands =
                longestLog.lines().map(line -> line.substring(line.indexOf(' ') + 1)).toList();
        if (new HashSet<>(commands).size() != commands.size()) {
            reportViolation(ConsensusRule.APPLIED_ONCE, longestLog);
        }
        outcomes.values().forEach(outcome -> checkOutcome(outcome, new HashSet<>(commands)));
    }

    private void checkOutcome(ProposalOutcome outcome, Set<String> applied) {
        if (proposed.get(outcome.id()) instanceof Entry.Command command) {
            boolean wasApplied = applied.contains(ConsensusFormatter.of(command));
            boolean isAccurate =
                    switch (outcome) {
                        case ProposalOutcome.Decided _ -> wasApplied;
                        case ProposalOutcome.Ineffective _, ProposalOutcome.Rejected _ ->
                                !wasApplied;
                        case ProposalOutcome.Unknown _ -> true;
                    };
            if (!isAccurate) {
                reportViolation(
                        ConsensusRule.REPORTED_OUTCOMES_ARE_CORRECT,
                        outcome + " is the wrong outcome for " + ConsensusFormatter.of(command));
            }
        }
    }
}
