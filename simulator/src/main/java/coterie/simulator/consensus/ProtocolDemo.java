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
    /** All that there are in this simulator; the first of each protocol is its plainest. */
    public static List<ProtocolDemo> all() {
        String basic = "basic-paxos";
        List<ProtocolDemo> all =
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
            all.addAll(ofLog(protocol));
        }
        all.add(
                new ProtocolDemo(
                        "raft",
                        "figure-8",
                        1,
                        seed -> new ConsensusDemos(LogProtocol.RAFT).figure8(seed)));
        for (Epidemic.Kind kind : Epidemic.Kind.values()) {
            for (Epidemic.Way way : Epidemic.Way.values()) {
                all.add(
                        new ProtocolDemo(
                                "gossip",
                                Epidemic.name(kind, way),
                                1,
                                seed -> new Epidemic(kind, way, 6, .1, seed).play()));
            }
        }
        for (boolean isFenced : new boolean[] {false, true}) {
            String suffix = isFenced ? "-with-token" : "";
            String then =
                    isFenced
                            ? "\nThe store has seen a higher fencing token, and rejects the write."
                            : "\nThe store cannot detect this, and accepts the write.";
            all.add(
                    new ProtocolDemo(
                            "lease",
                            "pause" + suffix,
                            1,
                            seed ->
                                    new LeaseSimulation(
                                                    new ProcessSimulation(seed, 0, 1, 9), isFenced)
                                            .run(1, 1_500)
                                            .play(
                                                    "Client a checks its lease, pauses, and writes "
                                                            + "when b has the lease."
                                                            + then)));
            all.add(
                    new ProtocolDemo(
                            "lease",
                            "drift" + suffix,
                            1,
                            seed ->
                                    new LeaseSimulation(
                                                    new ProcessSimulation(seed, 0, 1, 9), isFenced)
                                            .run(.5, 0)
                                            .play(
                                                    "The clock of a runs at half the speed, so a "
                                                            + "still writes when b has the lease."
                                                            + then)));
        }
        return all;
    }

    private static List<ProtocolDemo> ofLog(LogProtocol protocol) {
        ConsensusDemos plays = new ConsensusDemos(protocol);
        String name = protocol.toString();
        boolean isPaxos = protocol == LogProtocol.PAXOS;
        long together =
                switch (protocol) {
                    case PAXOS -> 27;
                    case RAFT -> 9;
                    case ZAB -> 13;
                };
        return List.of(
                new ProtocolDemo(name, "quiet-decision", 1, plays::quietDecision),
                new ProtocolDemo(
                        name,
                        isPaxos ? "failed-acceptor" : "failed-follower",
                        1,
                        plays::failedAcceptor),
                new ProtocolDemo(
                        name,
                        isPaxos ? "failed-proposer" : "failed-leader",
                        1,
                        plays::failedProposer),
                new ProtocolDemo(name, "duel", together, plays::duel),
                new ProtocolDemo(name, "cut-off-voter", 1, plays::cutOffFollower),
                new ProtocolDemo(name, "voter-change", 1, plays::voterChange),
                new ProtocolDemo(name, "catch-up-by-snapshot", 1, plays::catchUpBySnapshot),
                new ProtocolDemo(name, "wiped-voter", 1, plays::wipedVoter));
    }

    private static ProtocolTrace oneSlot(long seed) {
        ProcessSimulation stage = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, ConsensusFault.NONE);
        paxos.propose("x");
        stage.pass(100);
        return paxos.play(
                """
                A proposer collects promises, and then votes. The learner sees a majority accept in
                one ballot, so x is chosen.
                """);
    }

    private static ProtocolTrace duel(int backOffMillis, long seed) {
        ProcessSimulation stage = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, backOffMillis, ConsensusFault.NONE);
        paxos.propose("x");
        stage.pass(22);
        paxos.propose("y");
        stage.pass(backOffMillis == 0 ? 110 : 2_000);
        return paxos.play(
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
        ProcessSimulation stage = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, ConsensusFault.NONE);
        paxos.propose("x");
        stage.pass(20);
        stage.crash("a1");
        stage.pass(100);
        return paxos.play(
                """
                a1 promises and crashes. Each phase needs a majority, but not the same one.
                """);
    }

    private static ProtocolTrace failedProposer(long seed) {
        ProcessSimulation stage = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, ConsensusFault.NONE);
        paxos.propose("x");
        stage.pass(20);
        stage.crash("p1");
        stage.pass(20);
        paxos.propose("y");
        stage.pass(100);
        return paxos.play(
                """
                p1 has all promises and crashes. Unlike a two-phase commit coordinator, it blocks no
                other node: a higher ballot takes over.
                """);
    }

    private static ProtocolTrace learner(long seed) {
        ProcessSimulation stage = new ProcessSimulation(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, ConsensusFault.NONE);
        paxos.propose("x");
        stage.pass(26);
        stage.crash("p1");
        stage.crash("a3");
        stage.crash("l");
        stage.pass(40);
        stage.restart("l");
        stage.restart("a3");
        stage.crash("a1");
        paxos.propose("y");
        stage.pass(100);
        return paxos.play(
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
