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
    /** A node stops spreading a rumour after so many peers that knew it already. */
    private static final int TIMEOUT = 2;

    private static final long ROUND_MILLIS = 10;
    private static final int NEVER = Integer.MAX_VALUE;

    /** Whether the caller pushes, pulls, or does both. */
    public enum Way {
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
    public record Outcome(int rounds, long messages, int ignorant) {}

    private final Kind kind;
    private final Way way;
    private final ProcessSimulation stage;
    private final List<String> names;
    private final int[] learnedIn;
    private final int[] inVain;
    private int round;

    public Epidemic(Kind kind, Way way, int nodes, double loss, long seed) {
        this.kind = kind;
        this.way = way;
        stage = new ProcessSimulation(seed, loss, 1, 1);
        names = IntStream.rangeClosed(1, nodes).mapToObj(node -> "n" + node).toList();
        learnedIn = new int[nodes];
        inVain = new int[nodes];
        Arrays.fill(learnedIn, 1, nodes, NEVER);
    }

    /** As scenarios and tables have it. */
    public static String name(Kind kind, Way way) {
        return (kind + "_" + way).toLowerCase(Locale.ROOT).replace('_', '-');
    }

    public Outcome run() {
        stage.note(names.getFirst(), "has news");
        for (round = 1;
                ignorant() > 0 && IntStream.range(0, names.size()).anyMatch(this::spreads);
                round++) {
            stage.note("", "round " + round);
            for (int node = 0; node < names.size(); node++) {
                call(node, (node + stage.random().nextInt(1, names.size())) % names.size());
            }
            stage.pass(ROUND_MILLIS);
        }
        return new Outcome(round - 1, stage.messages(), ignorant());
    }

    private int ignorant() {
        return (int) IntStream.of(learnedIn).filter(when -> when == NEVER).count();
    }

    private boolean spreads(int node) {
        return learnedIn[node] < round && inVain[node] < TIMEOUT;
    }

    /**
     * A node cannot tell that it lacks something, so only a pushed rumour costs nothing while there
     * is no news.
     */
    private void call(int caller, int peer) {
        boolean tells = way != Way.PULL && spreads(caller);
        boolean asks = way != Way.PUSH;
        boolean knows = learnedIn[caller] != NEVER;
        if (tells || asks || kind == Kind.ANTI_ENTROPY) {
            send(
                    caller,
                    peer,
                    tells ? "the news" : asks ? "anything new?" : "its old state",
                    () -> {
                        if (tells && !learn(peer) && kind == Kind.RUMOUR) {
                            send(peer, caller, "known already", () -> tire(caller));
                        }
                        if (asks && spreads(peer) && !knows) {
                            send(peer, caller, "the news", () -> learn(caller));
                        } else if (asks && spreads(peer) && kind == Kind.RUMOUR) {
                            tire(peer);
                        }
                    });
        }
    }

    private void send(int from, int to, String text, Runnable arrival) {
        stage.send(names.get(from), names.get(to), text, arrival);
    }

    private boolean learn(int node) {
        boolean isNews = learnedIn[node] == NEVER;
        if (isNews) {
            learnedIn[node] = round;
            stage.note(names.get(node), "knows");
        }
        return isNews;
    }

    private void tire(int node) {
        if (++inVain[node] == TIMEOUT) {
            stage.note(names.get(node), "loses interest");
        }
    }

    ProtocolTrace play() {
        Outcome outcome = run();
        String how =
                switch (way) {
                    case PUSH ->
                            "Nodes push updates: fast at first, and slow to reach the last nodes.";
                    case PULL -> "Nodes pull updates: slow at first, and fast once most have them.";
                    case PUSH_PULL -> "Nodes push and pull updates: fast in both phases.";
                };
        String until =
                kind == Kind.RUMOUR
                        ? "A node stops after two peers that had the update, so some may miss it."
                        : "Every node contacts a peer in every round, so all get the update.";
        return stage.play(
                how + "\n" + until,
                names,
                outcome.rounds()
                        + " rounds, "
                        + outcome.messages()
                        + " messages, "
                        + outcome.ignorant()
                        + " nodes do not know");
    }
}
