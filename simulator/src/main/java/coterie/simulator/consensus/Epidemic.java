package coterie.simulator.consensus;

import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;

/**
 * A simulation of one update that spreads by gossip from one node. In each round, nodes contact a
 * random peer (Demers et al., "Epidemic Algorithms for Replicated Database Maintenance", 1987).
 */
public final class Epidemic {
    /** A node stops spreading a rumour after this many contacts with peers that already had it. */
    private static final int MAX_REDUNDANT_CONTACTS = 2;

    private static final long ROUND_MILLIS = 10;
    private static final int NEVER = Integer.MAX_VALUE;

    /** Whether the caller pushes, pulls, or does both. */
    public enum Direction {
        PUSH,
        PULL,
        PUSH_PULL
    }

    /** Whether nodes gossip indefinitely or eventually stop. */
    public enum Kind {
        ANTI_ENTROPY,
        RUMOUR
    }

    /** The result once all nodes have the update or none spreads it any more. */
    public record Outcome(int rounds, long messages, int uninformedNodes) {}

    private final Kind kind;
    private final Direction direction;
    private final ProcessSimulation simulation;
    private final List<String> names;
    private final int[] learnedInRound;
    private final int[] redundantContacts;
    private int round;

    public Epidemic(Kind kind, Direction direction, int nodes, double loss, long seed) {
        this.kind = kind;
        this.direction = direction;
        simulation = new ProcessSimulation(seed, loss, 1, 1);
        names = IntStream.rangeClosed(1, nodes).mapToObj(node -> "n" + node).toList();
        learnedInRound = new int[nodes];
        redundantContacts = new int[nodes];
        Arrays.fill(learnedInRound, 1, nodes, NEVER);
    }

    /** The name of the variant in scenario lists and tables. */
    public static String name(Kind kind, Direction direction) {
        return (kind + "_" + direction).toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public Outcome run() {
        simulation.recordAction(names.getFirst(), "has news");
        for (round = 1;
                uninformedNodes() > 0
                        && IntStream.range(0, names.size()).anyMatch(this::isSpreading);
                round++) {
            simulation.recordAction("", "round " + round);
            for (int node = 0; node < names.size(); node++) {
                contact(node, (node + simulation.random().nextInt(1, names.size())) % names.size());
            }
            simulation.advanceMillis(ROUND_MILLIS);
        }
        return new Outcome(round - 1, simulation.messages(), uninformedNodes());
    }

    private int uninformedNodes() {
        return (int)
                IntStream.of(learnedInRound).filter(learnedRound -> learnedRound == NEVER).count();
    }

    private boolean isSpreading(int node) {
        return learnedInRound[node] < round && redundantContacts[node] < MAX_REDUNDANT_CONTACTS;
    }

    /**
     * A node cannot know that it lacks an update, so every variant except the pushed rumour sends
     * messages even when there is nothing new.
     */
    private void contact(int caller, int peer) {
        boolean pushes = direction != Direction.PULL && isSpreading(caller);
        boolean pulls = direction != Direction.PUSH;
        boolean callerHasUpdate = learnedInRound[caller] != NEVER;
        if (pushes || pulls || kind == Kind.ANTI_ENTROPY) {
            send(
                    caller,
                    peer,
                    pushes ? "the news" : pulls ? "anything new?" : "its old state",
                    () -> {
                        if (pushes && !learn(peer) && kind == Kind.RUMOUR) {
                            send(
                                    peer,
                                    caller,
                                    "known already",
                                    () -> countRedundantContact(caller));
                        }
                        if (pulls && isSpreading(peer) && !callerHasUpdate) {
                            send(peer, caller, "the news", () -> learn(caller));
                        } else if (pulls && isSpreading(peer) && kind == Kind.RUMOUR) {
                            countRedundantContact(peer);
                        }
                    });
        }
    }

    private void send(int from, int to, String text, Runnable onArrival) {
        simulation.send(names.get(from), names.get(to), text, onArrival);
    }

    private boolean learn(int node) {
        boolean isNew = learnedInRound[node] == NEVER;
        if (isNew) {
            learnedInRound[node] = round;
            simulation.recordAction(names.get(node), "knows");
        }
        return isNew;
    }

    private void countRedundantContact(int node) {
        if (++redundantContacts[node] == MAX_REDUNDANT_CONTACTS) {
            simulation.recordAction(names.get(node), "loses interest");
        }
    }

    ProtocolTrace runAndTrace() {
        Outcome outcome = run();
        String directionText =
                switch (direction) {
                    case PUSH ->
                            "Nodes push updates: fast at first, and slow to reach the last nodes.";
                    case PULL -> "Nodes pull updates: slow at first, and fast once most have them.";
                    case PUSH_PULL -> "Nodes push and pull updates: fast in both phases.";
                };
        String terminationText =
                kind == Kind.RUMOUR
                        ? "A node stops after two peers that had the update, so some may miss it."
                        : "Every node contacts a peer in every round, so all get the update.";
        return simulation.toTrace(
                directionText + "\n" + terminationText,
                names,
                outcome.rounds()
                        + " rounds, "
                        + outcome.messages()
                        + " messages, "
                        + outcome.uninformedNodes()
                        + " nodes do not know");
    }
}
