package coterie.replication.membership;

import coterie.consensus.Snapshot;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.replication.membership.paxos.DurableStateCodec;
import coterie.replication.membership.paxos.PaxosLog;
import coterie.replication.shard.RingSettings;
import coterie.replication.testkit.Frames;
import coterie.replication.testkit.Network;
import coterie.replication.transport.message.ConsensusMessage;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.RingReport;
import coterie.ring.Epoch;
import coterie.ring.IncomingReplica;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.Topology;
import coterie.storage.binary.MalformedException;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Nodes that change their ring: their agreements and {@link RingController} over a network that
 * delays, loses and cuts, with clocks that drift. Their shards are but timers: adopting, fetching
 * and handing over take a while.
 *
 * <p>At every moment it is held that the reads of whoever may answer strict requests go by a ring
 * to which the writes of all others go who may; that nobody fetches while somebody may serve by the
 * ring before; and that nobody reads by a new ring before its replicas were made.
 */
final class Rehearsal {

    static final long MILLIS = 1_000_000;
    static final long SECOND = 1_000 * MILLIS;
    static final RingSettings SETTINGS = new RingSettings(10 * SECOND, 3);

    private final SplittableRandom random;
    final VirtualTime time = new VirtualTime();
    final Network network;
    final SortedMap<NodeId, Understudy> lives = new TreeMap<>();
    private final SortedMap<NodeId, byte[]> disks = new TreeMap<>();

    /** The ids of the nodes' disks, where they are of account. */
    final SortedMap<NodeId, Long> diskIds = new TreeMap<>();

    private final SortedMap<Epoch, SortedSet<NodeId>> fetched = new TreeMap<>();
    final Set<NodeId> cutOff;
    final List<Membership> epochs = new ArrayList<>();

    /** The lease that a node is configured with at its next start, if it is not the usual one. */
    final SortedMap<NodeId, Long> leaseNanos = new TreeMap<>();

    /** Planted fault: a node counts on its lease for as long as its own setting says. */
    boolean leasesFollowOwnSetting;

    /** Planted fault: a node sees no member that could take a voter's seat. */
    boolean nonVotersSeemUnreachable;

    boolean nobodyFetches;
    boolean nobodyHandsOver;
    boolean allUnderstand = true;

    Rehearsal(long seed, int initialMembers) {
        this.random = new SplittableRandom(seed);
        this.network = new Network(time, random);
        this.cutOff = network.isolated();
        network.setDelay(1, 20 * MILLIS);
        List<NodeId> nodes = new ArrayList<>();
        for (int i = 1; i <= initialMembers; i++) {
            nodes.add(new NodeId("n" + i));
        }
        ClusterMetadata initial =
                ClusterMetadata.initial(
                        Ring.initial(nodes.stream().map(Member::of).toList(), 16),
                        Map.of(
                                nodes.getLast(),
                                new MemberAddress(new HostPort("old", 9101), null)));
        epochs.add(initial.membership());
        for (NodeId node : nodes) {
            disks.put(
                    node,
                    DurableStateCodec.encode(
                            PaxosLog.begin(
                                    BootstrapSnapshot.snapshot(initial, SETTINGS.voters()),
                                    random)));
            start(node);
        }
    }

    long now() {
        return time.nanos();
    }

    SplittableRandom random() {
        return random;
    }

    /** A process of the node begins with what its disk holds. */
    void start(NodeId node) {
        try {
            Understudy life = new Understudy(this, node, DurableStateCodec.decode(disk(node)));
            crash(node);
            lives.put(node, life);
            life.start();
        } catch (MalformedException e) {
            throw new IllegalStateException(e);
        }
    }

    private byte[] disk(NodeId node) {
        return disks.computeIfAbsent(
                node, _ -> DurableStateCodec.encode(PaxosLog.begin(Snapshot.NOTHING, random)));
    }

    void store(NodeId node, byte[] state) {
        disks.put(node, state);
    }

    /** The node dies, and its agreement is lost. */
    void wipe(NodeId node) {
        crash(node);
        disks.remove(node);
    }

    void crash(NodeId node) {
        Understudy gone = lives.remove(node);
        if (gone != null) {
            gone.environment.crash();
        }
    }

    /** A node with an empty disk comes, which has heard of a member. */
    void enter(NodeId node, NodeId contact) {
        start(node);
        life(node).metadataLog.catchUp(contact);
    }

    Understudy life(NodeId node) {
        Understudy life = lives.get(node);
        if (life == null) {
            throw new IllegalStateException(node + " is down");
        }
        return life;
    }

    /** From now on the node has this disk; what was on the one before is still there. */
    void replaceDisk(NodeId node, long id) {
        diskIds.put(node, id);
        Understudy life = lives.get(node);
        if (life != null) {
            life.registration.diskIs(id);
            boolean _ = life.registration.wantStrongKeys();
        }
    }

    List<ProposalResult> propose(NodeId by, Command command) {
        List<ProposalResult> decisions = new ArrayList<>();
        life(by).metadataLog.propose(command, 20 * SECOND, decisions::add);
        return decisions;
    }

    List<ProposalResult> propose(NodeId by, RingChange change) {
        return propose(by, new Command.Begin(change, null));
    }

    void run(long nanos) {
        time.advance(nanos);
    }

    void send(NodeId from, NodeId to, Message message) {
        byte[] bytes = Frames.encode(message);
        network.send(
                from,
                to,
                () -> {
                    Understudy life = lives.get(to);
                    if (life != null) {
                        life.environment.run(() -> deliver(from, life, Frames.decode(bytes)));
                    }
                });
    }

    boolean isReachable(NodeId from, NodeId to) {
        return from.equals(to) || (lives.containsKey(to) && !network.isCut(from, to));
    }

    private void deliver(NodeId from, Understudy life, Message message) {
        switch (message) {
            case ConsensusMessage consensus -> life.metadataLog.received(from, consensus.message());
            case RingReport report -> life.duties.received(from, report);
            case LeaseGrant grant -> life.duties.received(from, grant);
            default -> throw new IllegalStateException("unexpected " + message);
        }
        checkThatQuorumsMeet();
    }

    /** A node goes by a state from now on. */
    void adopted(ClusterMetadata state) {
        Membership membership = state.membership();
        long known = epochs.getLast().epoch().value();
        if (membership.epoch().value() > known) {
            epochs.add(membership);
        }
        PendingRingChange change = membership.undertaking();
        if (change != null && change.step() == PendingRingChange.Step.SWITCH) {
            Epoch begun = begunBefore(membership.epoch());
            for (NodeId node : arriving(membership)) {
                if (!fetched.getOrDefault(begun, new TreeSet<>()).contains(node)) {
                    throw new AssertionError(
                            "reads go by " + node + " that has not fetched at " + begun);
                }
            }
        }
        checkThatQuorumsMeet();
    }

    /** The last epoch before it that was a change's first step. */
    private Epoch begunBefore(Epoch switching) {
        Epoch begun = Epoch.FIRST;
        for (Membership one : epochs) {
            PendingRingChange change = one.undertaking();
            boolean isFirstStep = change != null && change.step() == PendingRingChange.Step.BEGIN;
            if (isFirstStep && one.epoch().compareTo(switching) < 0) {
                begun = one.epoch();
            }
        }
        return begun;
    }

    static SortedSet<NodeId> arriving(Membership membership) {
        SortedSet<NodeId> nodes = new TreeSet<>();
        PendingRingChange change = membership.undertaking();
        if (change != null) {
            IncomingReplica.between(membership.ring(), change.next())
                    .forEach(arrival -> nodes.add(arrival.node()));
        }
        return nodes;
    }

    void begunToFetch(NodeId node, Epoch begun) {
        for (Understudy life : lives.values()) {
            if (life.servesStrict() && life.epoch().compareTo(begun) < 0) {
                throw new AssertionError(
                        node + " fetches at " + begun + " while " + life.self + " serves before");
            }
        }
    }

    void fetched(NodeId node, Epoch begun) {
        fetched.computeIfAbsent(begun, _ -> new TreeSet<>()).add(node);
    }

    private void checkThatQuorumsMeet() {
        for (Understudy reader : lives.values()) {
            for (Understudy writer : lives.values()) {
                long apart = Math.abs(reader.epoch().value() - writer.epoch().value());
                if (apart > 1 && reader.servesStrict() && writer.servesStrict()) {
                    checkThatQuorumsMeet(reader, writer);
                }
            }
        }
    }

    private static void checkThatQuorumsMeet(Understudy reader, Understudy writer) {
        Ring read = reader.topology().reads();
        Topology written = writer.topology();
        Ring also = written.also();
        if (!written.reads().hasListsOf(read) && (also == null || !also.hasListsOf(read))) {
            throw new AssertionError(
                    reader.self
                            + " reads by "
                            + reader.epoch()
                            + ", and "
                            + writer.self
                            + " writes by "
                            + writer.epoch());
        }
    }

    /** The state of all members that run, if it is one and they all go by it. */
    boolean allAreAt(Membership membership) {
        byte[] wanted = null;
        for (NodeId node : membership.states().keySet()) {
            Understudy life = lives.get(node);
            ClusterMetadata state = life == null ? null : life.metadataLog.state();
            if (life != null && state != null) {
                byte[] bytes = MetadataCodec.encode(state);
                wanted = wanted == null ? bytes : wanted;
                if (!Arrays.equals(wanted, bytes) || !life.epoch().equals(membership.epoch())) {
                    return false;
                }
            }
        }
        return true;
    }
}
