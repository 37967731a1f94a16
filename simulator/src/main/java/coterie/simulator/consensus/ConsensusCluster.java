package coterie.simulator.consensus;

import coterie.cluster.testkit.Network;
import coterie.consensus.LogMessage;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.consensus.member.LogSettings;
import coterie.consensus.paxos.PaxosMessage;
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
    final Snapshot initialSnapshot;
    final List<NodeId> members;
    private final Map<NodeId, ConsensusHost> hosts = new LinkedHashMap<>();

    private final ConsensusObserver observer;

    private final Network network;
    private Predicate<LogMessage> dropFilter;

    ConsensusCluster(
            LogProtocol protocol,
            VirtualTime time,
            int initialMembers,
            int joiners,
            LogSettings settings,
            ConsensusFault fault,
            SplittableRandom random,
            ConsensusObserver observer) {
        this.time = time;
        this.settings = settings;
        this.fault = fault;
        this.observer = observer;
        this.protocol = protocol;
        this.network = new Network(time, random.split());
        configureNetwork(0, 0, 0);
        this.dropFilter =
                message ->
                        fault == ConsensusFault.LOSES_PREPARE
                                && message instanceof PaxosMessage.Prepare;
        members =
                IntStream.rangeClosed(1, initialMembers + joiners)
                        .mapToObj(i -> new NodeId("n" + i))
                        .toList();
        initialSnapshot =
                Snapshot.initial(
                        Voters.initial(members.subList(0, initialMembers)),
                        RecordingStateMachine.initial());
        for (NodeId member : members) {
            boolean initialMember = initialSnapshot.voters().contains(member);
            hosts.put(
                    member,
                    new ConsensusHost(member, initialMember, this, random.split(), observer));
        }
    }

    ConsensusHost host(NodeId node) {
        ConsensusHost host = hosts.get(node);
        if (host == null) {
            throw new IllegalArgumentException("unknown host: " + node);
        }
        return host;
    }

    ConsensusHost host(int number) {
        return host(members.get(number - 1));
    }

    List<ConsensusHost> hosts() {
        return new ArrayList<>(hosts.values());
    }

    /** Sets the message delays and the loss rate. Messages are duplicated at half the loss rate. */
    void configureNetwork(double lossRate, long minDelayNanos, long maxDelayNanos) {
        network.setFaults(lossRate, lossRate / 2);
        network.setDelay(minDelayNanos, maxDelayNanos);
    }

    /** From now on, drops the messages that match the filter. */
    void setDropFilter(Predicate<LogMessage> filter) {
        dropFilter = filter;
    }

    /**
     * Separates these nodes from all others, replacing any earlier partition. An empty set heals
     * the network.
     */
    void partition(Set<NodeId> nodes) {
        network.heal();
        network.isolated().addAll(nodes);
    }

    void send(NodeId from, NodeId to, LogMessage message) {
        boolean lost =
                network.isBlocked(from, to) || network.shouldDropNext() || dropFilter.test(message);
        observer.onSent(from, to, message, lost);
        if (!lost) {
            network.deliver(() -> host(to).receive(from, message));
        }
    }
}
