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

    private final ProcessSimulation stage;
    private final int backOffMillis;
    private final ConsensusFault fault;
    private final List<Acceptor> acceptors = ACCEPTORS.stream().map(Acceptor::new).toList();
    private final List<Proposer> proposers = new ArrayList<>();
    private final Map<Ballot, Set<String>> votes = new TreeMap<>();
    private final Set<String> learned = new TreeSet<>();

    private record Vote(Ballot ballot, String value) {
        @Override
        public String toString() {
            return ballot + " " + value;
        }
    }

    /**
     * @param backOffMillis the longest that a proposer waits after a rejection
     */
    BasicPaxos(ProcessSimulation stage, int backOffMillis, ConsensusFault fault) {
        this.stage = stage;
        this.backOffMillis = backOffMillis;
        this.fault = fault;
    }

    /** A further proposer begins. */
    void propose(String value) {
        Proposer proposer = new Proposer("p" + (proposers.size() + 1), value);
        proposers.add(proposer);
        stage.note(proposer.name, "wants " + value);
        proposer.prepare(1);
    }

    /** Never more than one. */
    Set<String> learned() {
        return learned;
    }

    ProtocolTrace play(String title) {
        List<String> lanes = new ArrayList<>(proposers.stream().map(one -> one.name).toList());
        lanes.addAll(ACCEPTORS);
        lanes.add(LEARNER);
        return stage.play(
                title,
                lanes,
                learned.isEmpty()
                        ? "nothing is learned"
                        : "learned: " + String.join(" and ", learned));
    }

    private final class Proposer {
        private final String name;
        private final String wanted;
        private final Set<String> promised = new TreeSet<>();
        private Ballot ballot = Ballot.NONE;
        private @Nullable Vote highest;
        private boolean isDone;

        Proposer(String name, String wanted) {
            this.name = name;
            this.wanted = wanted;
        }

        void prepare(long round) {
            if (isDone) {
                return;
            }
            Ballot tried = new Ballot(round, new NodeId(name));
            ballot = tried;
            highest = null;
            promised.clear();
            acceptors.forEach(to ->
                    stage.send(name, to.name, "Prepare " + tried, () -> to.prepare(this, tried)));
            stage.after(TIMEOUT_MILLIS, name, () -> rejected(tried, tried));
        }

        /**
         * The value of the highest vote may have been chosen, so it takes the place of the
         * proposer's own.
         */
        void promised(String acceptor, Ballot tried, @Nullable Vote vote) {
            if (!tried.equals(ballot) || !promised.add(acceptor)) {
                return;
            }
            if (vote != null && (highest == null || highest.ballot().isBelow(vote.ballot()))) {
                highest = vote;
            }
            if (promised.size() == MAJORITY) {
                Vote asked =
                        new Vote(
                                ballot,
                                highest == null || fault == ConsensusFault.IGNORES_ACCEPTED
                                        ? wanted
                                        : highest.value());
                acceptors.forEach(to ->
                        stage.send(name, to.name, "Accept " + asked, () -> to.accept(this, asked)));
            }
        }

        void rejected(Ballot tried, Ballot higher) {
            if (tried.equals(ballot) && !isDone) {
                ballot = Ballot.NONE;
                int pause = stage.random().nextInt(backOffMillis + 1);
                stage.note(name, "gives " + tried + " up, and waits " + pause + " ms");
                stage.after(pause, name, () -> prepare(higher.round() + 1));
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
            if (promises(from, ballot)) {
                onceSynced(
                        from.name,
                        "Promise " + ballot + (vote == null ? "" : ", has accepted " + vote),
                        () -> from.promised(name, ballot, vote));
            }
        }

        void accept(Proposer from, Vote vote) {
            if (fault == ConsensusFault.ACCEPTS_BELOW_PROMISE || promises(from, vote.ballot())) {
                accepted = vote;
                onceSynced(LEARNER, "Accepted " + vote, () -> learn(name, vote));
            }
        }

        private boolean promises(Proposer from, Ballot ballot) {
            Ballot before = promised;
            if (ballot.isBelow(before)) {
                stage.send(
                        name,
                        from.name,
                        "Refuse " + ballot + ", promised " + before,
                        () -> from.rejected(ballot, before));
                return false;
            }
            promised = ballot;
            return true;
        }

        private void onceSynced(String to, String text, Runnable arrival) {
            stage.after(SYNC_MILLIS, name, () -> stage.send(name, to, text, arrival));
        }
    }

    /** A majority must have accepted in one ballot; the same value in several proves nothing. */
    private void learn(String acceptor, Vote vote) {
        Set<String> cast = votes.computeIfAbsent(vote.ballot(), _ -> new TreeSet<>());
        if (cast.add(acceptor) && cast.size() == MAJORITY) {
            learned.add(vote.value());
            stage.note(LEARNER, "learns " + vote.value());
            proposers.forEach(to ->
                    stage.send(LEARNER, to.name, "Chosen " + vote.value(), () -> to.isDone = true));
        }
    }
}
