package coterie.simulator.commit;

import coterie.simulator.commit.CommitDemo.ParticipantOutcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/**
 * A simulation of two-phase commit (Gray 1978) or three-phase commit (Skeen 1981). Each node holds
 * one key, and n1 coordinates. A node that times out queries the reachable nodes, and decides from
 * their states if the protocol allows it.
 */
final class ClassicCommit {

    private static final String COORDINATOR = "n1";

    private enum Stage {
        IDLE,
        PREPARED,
        PRE_COMMITTED,
        COMMITTED,
        ABORTED
    }

    private final CommitDemo demo;
    private final boolean hasThreePhases;
    private final Map<String, Stage> stages = new TreeMap<>();
    private final Queue<Runnable> network = new ArrayDeque<>();
    private int ackCount;

    ClassicCommit(CommitDemo demo, boolean hasThreePhases) {
        this.demo = demo;
        this.hasThreePhases = hasThreePhases;
    }

    /**
     * Returns the final outcome on each node. A crashed node is included only if it had committed.
     */
    List<ParticipantOutcome> run() {
        CommitDemo.NODES.forEach(node -> stages.put(node, Stage.IDLE));
        beginPhase(Stage.PREPARED, "locks its key, and asks the others to prepare");
        while (!network.isEmpty()) {
            network.remove().run();
        }
        List<ParticipantOutcome> outcomes = new ArrayList<>();
        for (String node : CommitDemo.NODES) {
            if (stages.get(node) == Stage.COMMITTED) {
                outcomes.add(ParticipantOutcome.COMMITTED);
            } else if (demo.isAlive(node)) {
                outcomes.add(timeOut(node));
            }
        }
        return outcomes;
    }

    private void send(String from, String to, String message, Runnable onArrival) {
        network.add(() -> {
            demo.recordMessage(from, to, message);
            if (demo.canReach(from, to)) {
                onArrival.run();
            }
        });
    }

    private void beginPhase(Stage stage, String stepDescription) {
        ackCount = 1;
        stages.put(COORDINATOR, stage);
        demo.recordStep(COORDINATOR, stepDescription);
        for (String node : CommitDemo.NODES.subList(1, CommitDemo.NODES.size())) {
            send(
                    COORDINATOR,
                    node,
                    stage == Stage.PREPARED
                            ? "Prepare"
                            : stage == Stage.COMMITTED ? "Commit" : "PreCommit",
                    () -> onPhaseRequest(node, stage));
        }
    }

    private void onPhaseRequest(String node, Stage stage) {
        stages.put(node, stage);
        demo.recordStep(
                node,
                switch (stage) {
                    case PREPARED -> "locks its key, and votes yes";
                    case PRE_COMMITTED -> "pre-commits";
                    default -> "commits";
                });
        send(node, COORDINATOR, stage == Stage.PREPARED ? "Yes" : "Ack", () -> onAck(stage));
    }

    private void onAck(Stage stage) {
        if (++ackCount < CommitDemo.NODES.size() || stage == Stage.COMMITTED) {
            return;
        }
        if (stage == Stage.PRE_COMMITTED) {
            beginPhase(Stage.COMMITTED, "knows that all have pre-committed, and commits");
        } else if (hasThreePhases) {
            beginPhase(Stage.PRE_COMMITTED, "has all votes, and pre-commits");
        } else {
            beginPhase(Stage.COMMITTED, "has all votes, and commits");
        }
        demo.onAllVotesReceived();
    }

    private ParticipantOutcome timeOut(String node) {
        Set<Stage> reachableStages = EnumSet.noneOf(Stage.class);
        stages.forEach((other, stage) -> {
            if (demo.canReach(node, other)) {
                reachableStages.add(stage);
            }
        });
        if (reachableStages.contains(Stage.COMMITTED)) {
            return decide(node, ParticipantOutcome.COMMITTED, "another has committed");
        }
        if (reachableStages.contains(Stage.ABORTED)) {
            return decide(node, ParticipantOutcome.ABORTED, "another has aborted");
        }
        if (reachableStages.contains(Stage.PRE_COMMITTED)) {
            return decide(
                    node, ParticipantOutcome.COMMITTED, "a pre-commit shows that all voted yes");
        }
        if (reachableStages.contains(Stage.IDLE) || node.equals(COORDINATOR)) {
            return decide(node, ParticipantOutcome.ABORTED, "a vote is missing");
        }
        if (hasThreePhases) {
            return decide(node, ParticipantOutcome.ABORTED, "nobody in reach has pre-committed");
        }
        demo.recordStep(
                node,
                "times out and has to wait: all in reach voted yes, and n1 may have decided either way");
        return ParticipantOutcome.BLOCKED;
    }

    private ParticipantOutcome decide(String node, ParticipantOutcome outcome, String reason) {
        stages.put(node, outcome == ParticipantOutcome.COMMITTED ? Stage.COMMITTED : Stage.ABORTED);
        demo.recordStep(
                node,
                "times out and "
                        + (outcome == ParticipantOutcome.COMMITTED ? "commits: " : "aborts: ")
                        + reason);
        return outcome;
    }
}
