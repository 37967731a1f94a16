package coterie.replication.strong.register;

import coterie.ring.NodeId;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What a node of the simulation proposes and reads for its clients. A restart forgets all of it.
 */
final class NodeProposers {

    private final RegisterCluster cluster;
    private final RegisterNode node;
    private final Map<String, FaultyProposer> proposers = new TreeMap<>();
    private final List<QuorumRead> readings = new ArrayList<>();
    private final Map<String, Integer> attempts = new HashMap<>();
    private final long life;
    private long rounds;

    /**
     * @param life the number of the node's start
     * @param rounds that it has used for other keys
     */
    NodeProposers(RegisterCluster cluster, RegisterNode node, long life, long rounds) {
        this.cluster = cluster;
        this.node = node;
        this.life = life;
        this.rounds = rounds;
    }

    long life() {
        return life;
    }

    long rounds() {
        return rounds;
    }

    private boolean has(RegisterFault fault) {
        return cluster.has(fault);
    }

    private FaultyProposer proposer(String key) {
        return proposers.computeIfAbsent(
                key, _ -> new FaultyProposer(new Port(key), cluster.fault));
    }

    private final class Port implements Proposer.Port {
        private final String key;

        Port(String key) {
            this.key = key;
        }

        @Override
        public long epoch() {
            return node.epoch;
        }

        @Override
        public AcceptorSet electorate() {
            return cluster.electorate(node.epoch);
        }

        @Override
        public Ballot nextBallot() {
            rounds += cluster.jumps[node.number];
            long unique = has(RegisterFault.REUSE_BALLOT) ? 1 : life;
            return new Ballot(node.epoch, rounds, node.number * 1_000L + unique);
        }

        @Override
        public void ask(AcceptorRequest request) {
            AcceptorRequest said = request;
            if (request instanceof AcceptorRequest.Accept accept) {
                said = Forgetful.accept(accept, cluster.fault);
            }
            for (int member : cluster.members(node.epoch)) {
                cluster.send(node.number, member, node.epoch, key, said, null);
            }
        }

        @Override
        public void look(Proposal proposal) {
            read(key, proposal);
        }
    }

    void submit(String key, Proposal proposal) {
        Proposer.Chosen cached = has(RegisterFault.READ_CACHE) ? proposer(key).chosen : null;
        if (cached != null && proposal.wish().equals(new RegisterOperation.Read(null))) {
            proposal.answer(new RegisterResult.Found(cached.state()));
        } else if (proposal.wish() instanceof RegisterOperation.Read) {
            boolean joins = has(RegisterFault.READ_JOINS) && !readings.isEmpty();
            if (joins && readings.getLast() instanceof Joined joined && joined.key.equals(key)) {
                joined.more.add(proposal);
            } else {
                read(key, proposal);
            }
        } else {
            proposer(key).propose(proposal);
        }
    }

    private void read(String key, Proposal proposal) {
        QuorumRead reading = new Joined(key, cluster.electorate(node.epoch), proposal);
        readings.add(reading);
        for (int member : cluster.members(node.epoch)) {
            cluster.send(node.number, member, node.epoch, key, AcceptorRequest.Read.READ, reading);
        }
    }

    /** One that others may join, where that mistake is built in. */
    private final class Joined extends QuorumRead {
        private final String key;
        private final List<Proposal> more = new ArrayList<>();
        private final Map<NodeId, AcceptorReply.Known> heard = new TreeMap<>();

        Joined(String key, AcceptorSet electorate, Proposal proposal) {
            super(electorate, proposal, () -> Value.NO_TIME);
            this.key = key;
        }

        void answered(int from, AcceptorReply.Known known) {
            heard.put(RegisterNode.NAMES.get(from), known);
            if (has(RegisterFault.READ_HIGHEST)) {
                answerHighest();
                return;
            }
            switch (answered(RegisterNode.NAMES.get(from), known)) {
                case OPEN -> {}
                case ANSWERED -> {
                    readings.remove(this);
                    more.forEach(one -> one.answer(new RegisterResult.Found(known.state())));
                }
                case UNSETTLED -> settle();
            }
        }

        @Override
        boolean mayAnswer(BatchResult judged) {
            boolean isRead = proposal().wish() instanceof RegisterOperation.Read;
            return (isRead && has(RegisterFault.READ_NO_RECORD)) || super.mayAnswer(judged);
        }

        private void answerHighest() {
            if (cluster.electorate(node.epoch).isQuorum(heard::containsKey)) {
                readings.remove(this);
                RegisterState highest =
                        heard.values().stream()
                                .max((one, other) -> one.ballot().compareTo(other.ballot()))
                                .orElseThrow()
                                .state();
                proposal().answer(new RegisterResult.Found(highest));
            }
        }

        void settle() {
            readings.remove(this);
            proposer(key).settle(proposal());
            more.forEach(proposer(key)::settle);
        }
    }

    /** The reading that waits longest has waited long enough. */
    boolean settleOldest() {
        if (!node.isUp || readings.isEmpty() || !(readings.getFirst() instanceof Joined oldest)) {
            return false;
        }
        oldest.settle();
        return true;
    }

    boolean timeOut(String key) {
        FaultyProposer proposer = proposers.get(key);
        if (!node.isUp || proposer == null || !proposer.isBusy()) {
            return false;
        }
        if (attempts.merge(key, 1, Integer::sum) % RegisterCluster.ATTEMPTS == 0) {
            proposer.giveUp();
        } else {
            proposer.beginAgain();
        }
        return true;
    }

    /** Takes what a replica says to a request of this node's. */
    void take(Letter letter, AcceptorRequest request, AcceptorReply answer) {
        if (answer instanceof AcceptorReply.Refused(Ballot promised)) {
            rounds = Math.max(rounds, promised.round());
        } else if (letter.asker() instanceof Joined reading) {
            if (readings.contains(reading) && answer instanceof AcceptorReply.Known known) {
                reading.answered(letter.from(), known);
            }
        } else if (proposers.containsKey(letter.key())) {
            proposer(letter.key()).answered(RegisterNode.NAMES.get(letter.from()), request, answer);
        }
    }

    void ringChanged() {
        List<QuorumRead> waiting = List.copyOf(readings);
        for (FaultyProposer proposer : proposers.values()) {
            proposer.ringChanged();
        }
        for (QuorumRead reading : waiting) {
            if (reading instanceof Joined joined) {
                joined.settle();
            }
        }
    }
}
