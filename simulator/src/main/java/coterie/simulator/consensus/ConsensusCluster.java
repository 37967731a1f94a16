package coterie.simulator.consensus;

import coterie.consensus.LogMessage;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.LogSettings;
import coterie.consensus.paxos.PaxosMessage;
import coterie.replication.testkit.Network;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/** The hosts of a consensus simulation and the network between them. */
final class ConsensusCluster {

    final LogProtocol protocol;
    final VirtualTime time;
    final LogSettings settings;
    final ConsensusFault fault;
    final Snapshot initial;
    final List<NodeId> members;
    private final Map<NodeId, ConsensusHost> hosts = new LinkedHashMap<>();

    private final ConsensusObserver witness;

    private final Network network;
    private Predicate<LogMessage> dropped;

    ConsensusCluster(
            LogProtocol protocol,
            VirtualTime time,
            int initialMembers,
            int joiners,
            LogSettings settings,
            ConsensusFault fault,
            SplittableRandom random,
            ConsensusObserver witness) {
        this.time = time;
        this.settings = settings;
        this.fault = fault;
        this.witness = witness;
        this.protocol = protocol;
        this.network = new Network(time, random.split());
        network(0, 0, 0);
        this.dropped =
                message ->
                        fault == ConsensusFault.LOSES_PREPARE
                                && message instanceof PaxosMessage.Prepare;
        members =
                IntStream.rangeClosed(1, initialMembers + joiners)
                        .mapToObj(i -> new NodeId("n" + i))
                        .toList();
        initial =
                Snapshot.initial(
                        Voters.initial(members.subList(0, initialMembers)),
                        RecordingStateMachine.initial());
        for (NodeId member : members) {
            boolean initialMember = initial.voters().contains(member);
            hosts.put(
                    member,
                    new ConsensusHost(member, initialMember, this, random.split(), witness));
        }
    }

    ConsensusHost host(NodeId node) {
        ConsensusHost host = hosts.get(node);
        if (host == null) {
            throw new IllegalArgumentException("no host " + node);
        }
        return host;
    }

    ConsensusHost host(int number) {
        return host(members.get(number - 1));
    }

    List<ConsensusHost> hosts() {
        return new ArrayList<>(hosts.values());
    }

    /** How long messages take, and how many are lost or doubled. */
    void network(double loss, long quickest, long slowest) {
        network.setFaults(loss, loss / 2);
        network.setDelay(quickest, slowest);
    }

    /** From now on these messages are lost. */
    void drop(Predicate<LogMessage> some) {
        dropped = some;
    }

    /** From now on those can reach each other only, and the others each other. */
    void cutOff(Set<NodeId> nodes) {
        network.mend();
        network.isolated().addAll(nodes);
    }

    void send(NodeId from, NodeId to, LogMessage message) {
        boolean lost = network.isCut(from, to) || network.drops() || dropped.test(message);
        witness.sent(from, to, message, lost);
        if (!lost) {
            network.deliver(() -> host(to).hear(from, message));
        }
    }
}
