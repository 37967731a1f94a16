package coterie.consensus.paxos;

import coterie.consensus.Voters;
import coterie.ring.NodeId;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Counts the responses of a slot's voters towards a majority, accepting only admitted incarnations.
 * Paxos relies on any two majorities of the same voters having an acceptor in common.
 */
final class Majority {

    private final Voters voters;
    private final SortedMap<NodeId, Long> responders = new TreeMap<>();

    Majority(Voters voters) {
        this.voters = voters;
    }

    /** Counts a response, ignoring duplicates. */
    void add(NodeId node, long incarnation) {
        if (voters.admits(node, incarnation)) {
            responders.putIfAbsent(node, incarnation);
        }
    }

    boolean isReached() {
        return responders.size() >= voters.majority();
    }

    /** Returns the voters that have not responded, sorted by id. */
    List<NodeId> pendingVoters() {
        return voters.nodes().stream().filter(node -> !responders.containsKey(node)).toList();
    }

    /** Returns the incarnation of each voter that has responded. */
    SortedMap<NodeId, Long> responders() {
        return Collections.unmodifiableSortedMap(responders);
    }
}
