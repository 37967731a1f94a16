package coterie.simulator.consensus;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/**
 * A named, scripted scenario that demonstrates a protocol.
 *
 * @param seed a seed with which the scenario shows what its title says
 */
public record ProtocolDemo(
        String protocol, String scenario, long seed, LongFunction<ProtocolTrace> run) {
    /** Returns all demos. The first one of each protocol is its simplest. */
    public static List<ProtocolDemo> all() {
        String basic = "basic-paxos";
        List<ProtocolDemo> demos =
                new ArrayList<>(
                        List.of(
                                new ProtocolDemo(basic, "one-slot", 1, ProtocolDemo::oneSlot),
                                new ProtocolDemo(basic, "duel", 1, seed -> duel(0, seed)),
                                new ProtocolDemo(
                                        basic, "duel-with-back-off", 1, seed -> duel(100, seed)),
                                new ProtocolDemo(
                                        basic, "failed-acceptor", 1, ProtocolDemo::failedAcceptor),
                                new ProtocolDemo(
                                        basic, "failed-proposer", 1, ProtocolDemo::failedProposer),
                                new ProtocolDemo(basic, "learner", 1, ProtocolDemo::learner)));
        for (LogProtocol protocol : LogProtocol.values()) {
            demos.addAll(logDemos(protocol));
        }
        demos.add(
                new ProtocolDemo(
                        "raft",
                        "figure-8",
                        1,
                        seed -> new ConsensusDemos(LogProtocol.RAFT).figure8(seed)));
        for (Epidemic.Kind kind : Epidemic.Kind.values()) {
            for (Epidemic.Direction direction : Epidemic.Direction.values()) {
                demos.add(
                        new ProtocolDemo(
                                "gossip",
                                Epidemic.name(kind, direction),
                                1,
                                seed -> new Epidemic(kind, direction, 6, .1, seed).runAndTrace()));
            }
        }
        for (boolean isFenced : new boolean[] {false, true}) {
            String suffix = isFenced ? "-with-token" : "";
            String consequence =
                    isFenced
                            ? "\nThe store has seen a higher fencing token, and rejects the write."
                            : "\nThe store cannot detect this, and accepts the write.";
            demos.add(
                    new ProtocolDemo(
                            "lease",
                            "pause" + suffix,
                            1,
                            seed ->
                                    new LeaseSimulation(
                                                    new ProcessSimulation(seed, 0, 1, 9), isFenced)
                                            .run(1, 1_500)
                                            .toTrace(
                                                    "Client a checks its lease, pauses, and writes "
                                                            + "when b has the lease."
                                                            + consequence)));
            demos.add(
                    new ProtocolDemo(
                            "lease",
                            "drift" + suffix,
                            1,
                            seed ->
                                    new LeaseSimulation(
                                                    new ProcessSimulation(seed, 0, 1, 9), isFenced)
                                            .run(.5, 0)
                                            .toTrace(
                                                    "The clock of a runs at half the speed, so a "
                                                            + "still writes when b has the lease."
                                                            + consequence)));
        }
        return demos;
    }

    private static List<ProtocolDemo> logDemos(LogProtocol protocol) {
        ConsensusDemos demos = new ConsensusDemos(protocol);
        String name = protocol.toString();
        boolean isPaxos = protocol == LogProtocol.PAXOS;
        long duelSeed =
                switch (protocol) {
                    case PAXOS -> 27;
                    case RAFT -> 9;
                    case ZAB -> 13;
                };
        return List.of(
                new ProtocolDemo(name, "quiet-decision", 1, demos::failureFreeDecision),
                new ProtocolDemo(
                        name,
                        isPaxos ? "failed-acceptor" : "failed-follower",
                        1,
                        demos::failedAcceptor),
                new ProtocolDemo(
                        name,
                        isPaxos ? "failed-proposer" : "failed-leader",
                        1,
                        demos::failedProposer),
                new ProtocolDemo(name, "duel", duelSeed, demos::competingCandidates),
                new ProtocolDemo(name, "cut-off-voter", 1, demos::isolatedFollower),
                new ProtocolDemo(name, "voter-change", 1, demos::voterChange),
                new ProtocolDemo(name, "catch-up-by-snapshot", 1, demos::catchUpBySnapshot),
                new ProtocolDemo(name, "wiped-voter", 1, demos::wipedVoter));
    }

    private static ProtocolTrace oneSlot(long seed) {
        ProcessSimulation simulation = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(simulation, 100, ConsensusFault.NONE);
        paxos.propose("x");
        simulation.advanceMillis(100);
        return paxos.toTrace(
                """
                A proposer collects promises, and then votes. The learner sees a majority accept in
                one ballot, so x is chosen.
                """);
    }

    private static ProtocolTrace duel(int backOffMillis, long seed) {
        ProcessSimulation simulation = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(simulation, backOffMillis, ConsensusFault.NONE);
        paxos.propose("x");
        simulation.advanceMillis(22);
        paxos.propose("y");
        simulation.advanceMillis(backOffMillis == 0 ? 110 : 2_000);
        return paxos.toTrace(
                backOffMillis == 0
                        ? """
                        Each proposer retries immediately, and its Prepare arrives before the other's Accept.
                        Safety holds, but no value is ever chosen.
                        """
                        : """
                        A rejected proposer backs off for a random time, which lets the other one finish.
                        """);
    }

    private static ProtocolTrace failedAcceptor(long seed) {
        ProcessSimulation simulation = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(simulation, 100, ConsensusFault.NONE);
        paxos.propose("x");
        simulation.advanceMillis(20);
        simulation.crash("a1");
        simulation.advanceMillis(100);
        return paxos.toTrace(
                """
                a1 promises and crashes. Each phase needs a majority, but not the same one.
                """);
    }

    private static ProtocolTrace failedProposer(long seed) {
        ProcessSimulation simulation = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(simulation, 100, ConsensusFault.NONE);
        paxos.propose("x");
        simulation.advanceMillis(20);
        simulation.crash("p1");
        simulation.advanceMillis(20);
        paxos.propose("y");
        simulation.advanceMillis(100);
        return paxos.toTrace(
                """
                p1 has all promises and crashes. Unlike a two-phase commit coordinator, it blocks no
                other node: a higher ballot takes over.
                """);
    }

    private static ProtocolTrace learner(long seed) {
        ProcessSimulation simulation = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(simulation, 100, ConsensusFault.NONE);
        paxos.propose("x");
        simulation.advanceMillis(26);
        simulation.crash("p1");
        simulation.crash("a3");
        simulation.crash("l");
        simulation.advanceMillis(40);
        simulation.restart("l");
        simulation.restart("a3");
        simulation.crash("a1");
        paxos.propose("y");
        simulation.advanceMillis(100);
        return paxos.toTrace(
                """
                x is chosen while the learner is down, so no node knows it. A new ballot reveals it:
                p2 wants y, learns of one vote for x, and must propose x.
                """);
    }

    @Override
    public String toString() {
        return protocol + "/" + scenario;
    }
}
