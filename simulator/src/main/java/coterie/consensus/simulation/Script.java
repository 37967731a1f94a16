package coterie.consensus.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongFunction;

/**
 * A named, scripted scenario that demonstrates a protocol.
 *
 * @param seed a seed with which the scenario shows what its title says
 */
public record Script(String protocol, String scenario, long seed, LongFunction<Play> run) {
    /** All that there are in this simulator; the first of each protocol is its plainest. */
    public static List<Script> all() {
        String basic = "basic-paxos";
        List<Script> all =
                new ArrayList<>(
                        List.of(
                                new Script(basic, "one-slot", 1, Script::oneSlot),
                                new Script(basic, "duel", 1, seed -> duel(0, seed)),
                                new Script(basic, "duel-with-back-off", 1, seed -> duel(100, seed)),
                                new Script(basic, "failed-acceptor", 1, Script::failedAcceptor),
                                new Script(basic, "failed-proposer", 1, Script::failedProposer),
                                new Script(basic, "learner", 1, Script::learner)));
        for (LogProtocol protocol : LogProtocol.values()) {
            all.addAll(ofLog(protocol));
        }
        all.add(
                new Script(
                        "raft",
                        "figure-8",
                        1,
                        seed -> new LogPlays(LogProtocol.RAFT).figure8(seed)));
        for (Epidemic.Kind kind : Epidemic.Kind.values()) {
            for (Epidemic.Way way : Epidemic.Way.values()) {
                all.add(
                        new Script(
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
                    new Script(
                            "lease",
                            "pause" + suffix,
                            1,
                            seed ->
                                    new Leases(new Stage(seed, 0, 1, 9), isFenced)
                                            .run(1, 1_500)
                                            .play(
                                                    "Client a checks its lease, pauses, and writes "
                                                            + "when b has the lease."
                                                            + then)));
            all.add(
                    new Script(
                            "lease",
                            "drift" + suffix,
                            1,
                            seed ->
                                    new Leases(new Stage(seed, 0, 1, 9), isFenced)
                                            .run(.5, 0)
                                            .play(
                                                    "The clock of a runs at half the speed, so a "
                                                            + "still writes when b has the lease."
                                                            + then)));
        }
        return all;
    }

    private static List<Script> ofLog(LogProtocol protocol) {
        LogPlays plays = new LogPlays(protocol);
        String name = protocol.toString();
        boolean isPaxos = protocol == LogProtocol.PAXOS;
        long together =
                switch (protocol) {
                    case PAXOS -> 27;
                    case RAFT -> 9;
                    case ZAB -> 13;
                };
        return List.of(
                new Script(name, "quiet-decision", 1, plays::quietDecision),
                new Script(
                        name,
                        isPaxos ? "failed-acceptor" : "failed-follower",
                        1,
                        plays::failedAcceptor),
                new Script(
                        name,
                        isPaxos ? "failed-proposer" : "failed-leader",
                        1,
                        plays::failedProposer),
                new Script(name, "duel", together, plays::duel),
                new Script(name, "cut-off-voter", 1, plays::cutOffFollower),
                new Script(name, "voter-change", 1, plays::voterChange),
                new Script(name, "catch-up-by-snapshot", 1, plays::catchUpBySnapshot),
                new Script(name, "wiped-voter", 1, plays::wipedVoter));
    }

    private static Play oneSlot(long seed) {
        Stage stage = new Stage(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, Fault.NONE);
        paxos.propose("x");
        stage.pass(100);
        return paxos.play(
                """
                A proposer collects promises, and then votes. The learner sees a majority accept in
                one ballot, so x is chosen.
                """);
    }

    private static Play duel(int backOffMillis, long seed) {
        Stage stage = new Stage(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, backOffMillis, Fault.NONE);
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

    private static Play failedAcceptor(long seed) {
        Stage stage = new Stage(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, Fault.NONE);
        paxos.propose("x");
        stage.pass(20);
        stage.crash("a1");
        stage.pass(100);
        return paxos.play(
                """
                a1 promises and crashes. Each phase needs a majority, but not the same one.
                """);
    }

    private static Play failedProposer(long seed) {
        Stage stage = new Stage(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, Fault.NONE);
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

    private static Play learner(long seed) {
        Stage stage = new Stage(seed, 0, 10, 10);
        BasicPaxos paxos = new BasicPaxos(stage, 100, Fault.NONE);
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
