package coterie.simulator.consensus;

import coterie.consensus.paxos.Ballot;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * A simulation of single-decree Paxos, with each role in its own process (Lamport, "Paxos Made
 * Simple", 2001, §2).
 */
final class BasicPaxos {
    private static final List<String> ACCEPTORS = List.of("a1", "a2", "a3");
    private static final String LEARNER = "l";
    private static final int MAJORITY = 2;
    private static final long SYNC_MILLIS = 5;
    private static final long TIMEOUT_MILLIS = 400;

    private final ProcessSimulation simulation;
    private final int backOffMillis;
    private final ConsensusFault fault;
    private final List<Acceptor> acceptors = ACCEPTORS.stream().map(Acceptor::new).toList();
    private final List<Proposer> proposers = new ArrayList<>();
    private final Map<Ballot, Set<String>> votes = new TreeMap<>();
    private final Set<String> learnedValues = new TreeSet<>();

    private record Vote(Ballot ballot, String value) {
        @Override
        public String toString() {
            return ballot + " " + value;
        }
    }

    /**
     * @param backOffMillis the longest that a proposer waits after a rejection
     */
    BasicPaxos(ProcessSimulation simulation, int backOffMillis, ConsensusFault fault) {
        this.simulation = simulation;
        this.backOffMillis = backOffMillis;
        this.fault = fault;
    }

    /** Starts another proposer. */
    void propose(String value) {
        Proposer proposer = new Proposer("p" + (proposers.size() + 1), value);
        proposers.add(proposer);
        simulation.recordAction(proposer.name, "wants " + value);
        proposer.prepare(1);
    }

    /** Contains at most one value, unless safety has been violated. */
    Set<String> learnedValues() {
        return learnedValues;
    }

    ProtocolTrace toTrace(String title) {
        List<String> lanes =
                new ArrayList<>(proposers.stream().map(proposer -> proposer.name).toList());
        lanes.addAll(ACCEPTORS);
        lanes.add(LEARNER);
        return simulation.toTrace(
                title,
                lanes,
                learnedValues.isEmpty()
                        ? "nothing is learned"
                        : "learned: " + String.join(" and ", learnedValues));
    }

    private final class Proposer {
        private final String name;
        private final String ownValue;
        private final Set<String> promisedBy = new TreeSet<>();
        private Ballot ballot = Ballot.NONE;
        private @Nullable Vote highestVote;
        private boolean isDone;

        Proposer(String name, String ownValue) {
            this.name = name;
            this.ownValue = ownValue;
        }

        void prepare(long round) {
            if (isDone) {
                return;
            }
            Ballot attemptBallot = new Ballot(round, new NodeId(name));
            ballot = attemptBallot;
            highestVote = null;
            promisedBy.clear();
            acceptors.forEach(to ->
                    simulation.send(
                            name,
                            to.name,
                            "Prepare " + attemptBallot,
                            () -> to.prepare(this, attemptBallot)));
            simulation.after(TIMEOUT_MILLIS, name, () -> onRejected(attemptBallot, attemptBallot));
        }

        /**
         * The value of the highest vote may have been chosen, so it replaces the proposer's own
         * value.
         */
        void onPromise(String acceptor, Ballot attemptBallot, @Nullable Vote vote) {
            if (!attemptBallot.equals(ballot) || !promisedBy.add(acceptor)) {
                return;
            }
            if (vote != null
                    && (highestVote == null || highestVote.ballot().isBelow(vote.ballot()))) {
                highestVote = vote;
            }
            if (promisedBy.size() == MAJORITY) {
                Vote proposal =
                        new Vote(
                                ballot,
                                highestVote == null || fault == ConsensusFault.IGNORES_ACCEPTED
                                        ? ownValue
                                        : highestVote.value());
                acceptors.forEach(to ->
                        simulation.send(
                                name,
                                to.name,
                                "Accept " + proposal,
                                () -> to.accept(this, proposal)));
            }
        }

        void onRejected(Ballot attemptBallot, Ballot higher) {
            if (attemptBallot.equals(ballot) && !isDone) {
                ballot = Ballot.NONE;
                int pause = simulation.random().nextInt(backOffMillis + 1);
                simulation.recordAction(
                        name, "gives " + attemptBallot + " up, and waits " + pause + " ms");
                simulation.after(pause, name, () -> prepare(higher.round() + 1));
            }
        }
    }

    private final class Acceptor {
        private final String name;
        private Ballot promised = Ballot.NONE;
        private @Nullable Vote accepted;

        Acceptor(String name) {
            this.name = name;
        }

        void prepare(Proposer from, Ballot ballot) {
            Vote vote = accepted;
            if (tryPromise(from, ballot)) {
                sendAfterSync(
                        from.name,
                        "Promise " + ballot + (vote == null ? "" : ", has accepted " + vote),
                        () -> from.onPromise(name, ballot, vote));
            }
        }

        void accept(Proposer from, Vote vote) {
            if (fault == ConsensusFault.ACCEPTS_BELOW_PROMISE || tryPromise(from, vote.ballot())) {
                accepted = vote;
                sendAfterSync(LEARNER, "Accepted " + vote, () -> learn(name, vote));
            }
        }

        private boolean tryPromise(Proposer from, Ballot ballot) {
            Ballot previousPromise = promised;
            if (ballot.isBelow(previousPromise)) {
                simulation.send(
                        name,
                        from.name,
                        "Refuse " + ballot + ", promised " + previousPromise,
                        () -> from.onRejected(ballot, previousPromise));
                return false;
            }
            promised = ballot;
            return true;
        }

        private void sendAfterSync(String to, String text, Runnable onArrival) {
            simulation.after(SYNC_MILLIS, name, () -> simulation.send(name, to, text, onArrival));
        }
    }

    /**
     * A value is chosen only if a majority accepts it in the same ballot. Votes from different
     * ballots do not add up.
     */
    private void learn(String acceptor, Vote vote) {
        Set<String> voters = votes.computeIfAbsent(vote.ballot(), _ -> new TreeSet<>());
        if (voters.add(acceptor) && voters.size() == MAJORITY) {
            learnedValues.add(vote.value());
            simulation.recordAction(LEARNER, "learns " + vote.value());
            proposers.forEach(to ->
                    simulation.send(
                            LEARNER, to.name, "Chosen " + vote.value(), () -> to.isDone = true));
        }
    }
}
