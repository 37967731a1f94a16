package coterie.simulator.commit;

import coterie.simulator.commit.CommitDemo.PartOutcome;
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

    private final CommitDemo play;
    private final boolean hasThreePhases;
    private final Map<String, Stage> stages = new TreeMap<>();
    private final Queue<Runnable> network = new ArrayDeque<>();
    private int acknowledged;

    ClassicCommit(CommitDemo play, boolean hasThreePhases) {
        this.play = play;
        this.hasThreePhases = hasThreePhases;
    }

    /** How the nodes stand in the end; a dead one counts if it had decided. */
    List<PartOutcome> run() {
        CommitDemo.NODES.forEach(node -> stages.put(node, Stage.IDLE));
        lead(Stage.PREPARED, "locks its key, and asks the others to prepare");
        while (!network.isEmpty()) {
            network.remove().run();
        }
        List<PartOutcome> fates = new ArrayList<>();
        for (String node : CommitDemo.NODES) {
            if (stages.get(node) == Stage.COMMITTED) {
                fates.add(PartOutcome.COMMITTED);
            } else if (play.isAlive(node)) {
                fates.add(timeOut(node));
            }
        }
        return fates;
    }

    private void send(String from, String to, String what, Runnable arrival) {
        network.add(() -> {
            play.message(from, to, what);
            if (play.reaches(from, to)) {
                arrival.run();
            }
        });
    }

    private void lead(Stage stage, String words) {
        acknowledged = 1;
        stages.put(COORDINATOR, stage);
        play.tell(COORDINATOR, words);
        for (String node : CommitDemo.NODES.subList(1, CommitDemo.NODES.size())) {
            send(
                    COORDINATOR,
                    node,
                    stage == Stage.PREPARED
                            ? "Prepare"
                            : stage == Stage.COMMITTED ? "Commit" : "PreCommit",
                    () -> follow(node, stage));
        }
    }

    private void follow(String node, Stage stage) {
        stages.put(node, stage);
        play.tell(
                node,
                switch (stage) {
                    case PREPARED -> "locks its key, and votes yes";
                    case PRE_COMMITTED -> "pre-commits";
                    default -> "commits";
                });
        send(node, COORDINATOR, stage == Stage.PREPARED ? "Yes" : "Ack", () -> acknowledge(stage));
    }

    private void acknowledge(Stage stage) {
        if (++acknowledged < CommitDemo.NODES.size() || stage == Stage.COMMITTED) {
            return;
        }
        if (stage == Stage.PRE_COMMITTED) {
            lead(Stage.COMMITTED, "knows that all have pre-committed, and commits");
        } else if (hasThreePhases) {
            lead(Stage.PRE_COMMITTED, "has all votes, and pre-commits");
        } else {
            lead(Stage.COMMITTED, "has all votes, and commits");
        }
        play.votesAreIn();
    }

    private PartOutcome timeOut(String node) {
        Set<Stage> known = EnumSet.noneOf(Stage.class);
        stages.forEach((other, stage) -> {
            if (play.reaches(node, other)) {
                known.add(stage);
            }
        });
        if (known.contains(Stage.COMMITTED)) {
            return decide(node, PartOutcome.COMMITTED, "another has committed");
        }
        if (known.contains(Stage.ABORTED)) {
            return decide(node, PartOutcome.ABORTED, "another has aborted");
        }
        if (known.contains(Stage.PRE_COMMITTED)) {
            return decide(node, PartOutcome.COMMITTED, "a pre-commit shows that all voted yes");
        }
        if (known.contains(Stage.IDLE) || node.equals(COORDINATOR)) {
            return decide(node, PartOutcome.ABORTED, "a vote is missing");
        }
        if (hasThreePhases) {
            return decide(node, PartOutcome.ABORTED, "nobody in reach has pre-committed");
        }
        play.tell(
                node,
                "times out and has to wait: all in reach voted yes, and n1 may have decided either way");
        return PartOutcome.BLOCKED;
    }

    private PartOutcome decide(String node, PartOutcome fate, String why) {
        stages.put(node, fate == PartOutcome.COMMITTED ? Stage.COMMITTED : Stage.ABORTED);
        play.tell(
                node,
                "times out and "
                        + (fate == PartOutcome.COMMITTED ? "commits: " : "aborts: ")
                        + why);
        return fate;
    }
}
