package coterie.features.strong.register;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterOperation;
import coterie.cluster.register.RegisterResult;
import coterie.cluster.register.RegisterState;
import coterie.ring.NodeId;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The proposers and quorum reads of one simulated node. A restart discards them. */
final class NodeProposers {

    private final RegisterCluster cluster;
    private final RegisterNode node;
    private final Map<String, FaultyProposer> proposers = new TreeMap<>();
    private final List<QuorumRead> pendingReads = new ArrayList<>();
    private final Map<String, Integer> attempts = new HashMap<>();
    private final long runNumber;
    private long roundCounter;

    /**
     * @param runNumber how often the node has started
     * @param roundCounter the initial round counter, as if the node had already proposed for other
     *     keys
     */
    NodeProposers(RegisterCluster cluster, RegisterNode node, long runNumber, long roundCounter) {
        this.cluster = cluster;
        this.node = node;
        this.runNumber = runNumber;
        this.roundCounter = roundCounter;
    }

    long runNumber() {
        return runNumber;
    }

    long roundCounter() {
        return roundCounter;
    }

    private boolean hasFault(RegisterFault fault) {
        return cluster.hasFault(fault);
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
        public AcceptorSet acceptors() {
            return cluster.acceptors(node.epoch);
        }

        @Override
        public Ballot nextBallot() {
            roundCounter += cluster.roundIncrements[node.index];
            long runId = hasFault(RegisterFault.REUSE_BALLOT) ? 1 : runNumber;
            return new Ballot(node.epoch, roundCounter, node.index * 1_000L + runId);
        }

        @Override
        public void broadcast(AcceptorRequest request) {
            AcceptorRequest sentRequest = request;
            if (request instanceof AcceptorRequest.Accept accept) {
                sentRequest = FaultyStates.alterAccept(accept, cluster.fault);
            }
            for (int member : cluster.members(node.epoch)) {
                cluster.send(node.index, member, node.epoch, key, sentRequest, null);
            }
        }

        @Override
        public void tryQuorumRead(Proposal proposal) {
            read(key, proposal);
        }
    }

    void submit(String key, Proposal proposal) {
        Proposer.ChosenState cached =
                hasFault(RegisterFault.READ_FROM_CACHE) ? proposer(key).chosen : null;
        if (cached != null && proposal.operation().equals(new RegisterOperation.Read(null))) {
            proposal.complete(new RegisterResult.Found(cached.state()));
        } else if (proposal.operation() instanceof RegisterOperation.Read) {
            boolean sharesRead =
                    hasFault(RegisterFault.READ_SHARES_EARLIER_REPLIES) && !pendingReads.isEmpty();
            if (sharesRead
                    && pendingReads.getLast() instanceof SharedRead sharedRead
                    && sharedRead.key.equals(key)) {
                sharedRead.lateProposals.add(proposal);
            } else {
                read(key, proposal);
            }
        } else {
            proposer(key).propose(proposal);
        }
    }

    private void read(String key, Proposal proposal) {
        QuorumRead read = new SharedRead(key, cluster.acceptors(node.epoch), proposal);
        pendingReads.add(read);
        for (int member : cluster.members(node.epoch)) {
            cluster.send(node.index, member, node.epoch, key, AcceptorRequest.Read.READ, read);
        }
    }

    /**
     * A quorum read. With {@link RegisterFault#READ_SHARES_EARLIER_REPLIES}, later reads wrongly
     * reuse its replies.
     */
    private final class SharedRead extends QuorumRead {
        private final String key;
        private final List<Proposal> lateProposals = new ArrayList<>();
        private final Map<NodeId, AcceptorReply.CurrentState> replies = new TreeMap<>();

        SharedRead(String key, AcceptorSet acceptors, Proposal proposal) {
            super(acceptors, proposal, () -> Value.NO_TIME);
            this.key = key;
        }

        void handleReply(int from, AcceptorReply.CurrentState stateReply) {
            replies.put(RegisterNode.NODE_IDS.get(from), stateReply);
            if (hasFault(RegisterFault.READ_TRUSTS_HIGHEST_BALLOT)) {
                completeWithHighestBallot();
                return;
            }
            switch (onReply(RegisterNode.NODE_IDS.get(from), stateReply)) {
                case PENDING -> {}
                case COMPLETED -> {
                    pendingReads.remove(this);
                    lateProposals.forEach(lateProposal ->
                            lateProposal.complete(new RegisterResult.Found(stateReply.state())));
                }
                case NEEDS_ROUND -> fallBackToRound();
            }
        }

        @Override
        boolean canSkipVote(BatchResult result) {
            boolean isRead = proposal().operation() instanceof RegisterOperation.Read;
            return (isRead && hasFault(RegisterFault.READ_DOES_NOT_RECORD_TOKEN))
                    || super.canSkipVote(result);
        }

        private void completeWithHighestBallot() {
            if (cluster.acceptors(node.epoch).isQuorum(replies::containsKey)) {
                pendingReads.remove(this);
                RegisterState highest =
                        replies.values().stream()
                                .max((first, second) -> first.ballot().compareTo(second.ballot()))
                                .orElseThrow()
                                .state();
                proposal().complete(new RegisterResult.Found(highest));
            }
        }

        void fallBackToRound() {
            pendingReads.remove(this);
            proposer(key).proposeWithFreshState(proposal());
            lateProposals.forEach(proposer(key)::proposeWithFreshState);
        }
    }

    /** Returns false if the node is down or has no pending read. */
    boolean timeOutOldestRead() {
        if (!node.isUp
                || pendingReads.isEmpty()
                || !(pendingReads.getFirst() instanceof SharedRead oldest)) {
            return false;
        }
        oldest.fallBackToRound();
        return true;
    }

    boolean timeOutRound(String key) {
        FaultyProposer proposer = proposers.get(key);
        if (!node.isUp || proposer == null || !proposer.isBusy()) {
            return false;
        }
        if (attempts.merge(key, 1, Integer::sum) % RegisterCluster.MAX_ATTEMPTS == 0) {
            proposer.abandonRound();
        } else {
            proposer.restartRound();
        }
        return true;
    }

    /** Passes an acceptor's reply to the read or proposer that sent the request. */
    void dispatchReply(SimulatedMessage message, AcceptorRequest request, AcceptorReply reply) {
        if (reply instanceof AcceptorReply.Refused(Ballot promised)) {
            roundCounter = Math.max(roundCounter, promised.round());
        } else if (message.attachment() instanceof SharedRead read) {
            if (pendingReads.contains(read)
                    && reply instanceof AcceptorReply.CurrentState stateReply) {
                read.handleReply(message.from(), stateReply);
            }
        } else if (proposers.containsKey(message.key())) {
            proposer(message.key())
                    .onReply(RegisterNode.NODE_IDS.get(message.from()), request, reply);
        }
    }

    void onRingChanged() {
        List<QuorumRead> waiting = List.copyOf(pendingReads);
        for (FaultyProposer proposer : proposers.values()) {
            proposer.onRingChanged();
        }
        for (QuorumRead read : waiting) {
            if (read instanceof SharedRead sharedRead) {
                sharedRead.fallBackToRound();
            }
        }
    }
}
