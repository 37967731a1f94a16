package coterie.cluster.testkit;

import coterie.cluster.environment.Environment;
import coterie.cluster.membership.log.ConsensusProtocol;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.message.RingReport;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.migration.StoredMetadata;
import coterie.consensus.Bytes;
import coterie.consensus.Effects;
import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogMessage;
import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.ProposalId;
import coterie.consensus.ProposalOutcome;
import coterie.consensus.ReplicatedLog;
import coterie.consensus.Snapshot;
import coterie.consensus.StateMachine;
import coterie.consensus.Voters;
import coterie.consensus.member.DurableState;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.binary.MalformedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A metadata log that commits each command at once on all nodes, and is stored on none of their
 * disks. It runs on one thread.
 *
 * <p>Its leader is not a member, so only the test advances a ring change or ends a change of n or
 * w. The nodes still need leases. They send their reports to {@link #LEADER}, and the fixture
 * delivers the result of {@link #replyTo}.
 */
public final class InstantLog {

    public static final NodeId LEADER = new NodeId("leader");

    private final Predicate<NodeId> canCommit;
    private final SortedMap<NodeId, Replica> replicas = new TreeMap<>();
    private final SortedMap<NodeId, MetadataLog> logs = new TreeMap<>();
    private ClusterMetadata state;
    private LogSlot lastSlot = LogSlot.ZERO;
    private long proposalCount;

    /** The predicate tells whether a node can now commit its proposals. */
    public InstantLog(ClusterMetadata initial, Predicate<NodeId> canCommit) {
        this.state = initial;
        this.canCommit = canCommit;
    }

    public ClusterMetadata state() {
        return state;
    }

    /** Opens the log for a new run of the node, with the current state. */
    public MetadataLog open(NodeId self, Environment environment) {
        Replica replica = new Replica(self);
        var stored = DurableState.fresh(replica.snapshot(), 1);
        MetadataLog log =
                new MetadataLog(
                        replica, self, stored, (_, _) -> {}, environment, new NoOpListener());
        replicas.put(self, replica);
        logs.put(self, log);
        return log;
    }

    /** Commits a command, even one that the metadata rejects. All nodes adopt the result. */
    public void commit(Command command) {
        Bytes bytes = Bytes.copyOf(MetadataCodec.encode(command));
        Entry entry = new Entry.Command(new ProposalId(LEADER, proposalCount++, lastSlot), bytes);
        state = StoredMetadata.apply(state, command).state();
        lastSlot = lastSlot.next();
        for (Replica replica : replicas.values()) {
            Objects.requireNonNull(replica.machine).apply(lastSlot, bytes);
            replica.unreported.add(new LogNotification.Learned(lastSlot, entry, true));
        }
        logs.values().forEach(MetadataLog::tick);
    }

    /** Grants a lease at the current epoch, but no cluster time and no start of transfers. */
    public LeaseGrant replyTo(RingReport report) {
        boolean isCurrent = report.epoch().equals(state.membership().epoch());
        return new LeaseGrant(
                report.reportNumber(), isCurrent, Epoch.FIRST, lastSlot.next(), report.transfers());
    }

    /** One run's view of the log. The node is its only voter, because it needs no other's vote. */
    private final class Replica implements ReplicatedLog, ConsensusProtocol {
        private final NodeId self;
        private final List<LogNotification> unreported = new ArrayList<>();
        private @Nullable StateMachine machine;

        Replica(NodeId self) {
            this.self = self;
        }

        @Override
        public ReplicatedLog open(
                NodeId node, LogState stored, StateMachine stateMachine, Environment environment) {
            machine = stateMachine;
            machine.restore(stored.snapshot().state());
            return this;
        }

        @Override
        public byte[] encode(LogState logState) {
            throw new AssertionError("this log stores nothing");
        }

        @Override
        public Effects propose(Entry entry, long timeoutNanos, long nowNanos) {
            if (!canCommit.test(self)) {
                unreported.add(
                        new ProposalOutcome.Rejected(entry.id(), ProposalOutcome.Cause.NO_LEADER));
                return tick(nowNanos);
            }
            LogSlot slot = nextSlot();
            try {
                commit(MetadataCodec.decodeCommand(((Entry.Command) entry).bytes().toArray()));
            } catch (MalformedException malformed) {
                throw new AssertionError(malformed);
            }
            unreported.add(new ProposalOutcome.Decided(entry.id(), slot));
            return tick(nowNanos);
        }

        @Override
        public Effects tick(long nowNanos) {
            var afterPersist = new Effects.AfterPersist(List.of(), unreported, List.of());
            unreported.clear();
            return new Effects(List.of(), afterPersist);
        }

        @Override
        public Effects receive(NodeId from, LogMessage message, long nowNanos) {
            throw new AssertionError("this log sends nothing");
        }

        @Override
        public Effects confirmLeadership(long nowNanos) {
            return tick(nowNanos);
        }

        @Override
        public Effects catchUp(NodeId peer, long nowNanos) {
            return tick(nowNanos);
        }

        @Override
        public Effects onRollbackDetected(long nowNanos) {
            return tick(nowNanos);
        }

        @Override
        public ProposalId newProposalId() {
            return new ProposalId(self, proposalCount++, lastSlot);
        }

        @Override
        public Snapshot snapshot() {
            Bytes bytes = Bytes.copyOf(StoredMetadata.encode(state));
            return new Snapshot(Generation.FIRST, lastSlot, voters(), List.of(), bytes);
        }

        @Override
        public LogSlot nextSlot() {
            return lastSlot.next();
        }

        @Override
        public NodeId leader(long nowNanos) {
            return LEADER;
        }

        @Override
        public Voters voters() {
            return Voters.initial(List.of(self));
        }

        @Override
        public boolean canVote() {
            return true;
        }

        @Override
        public long incarnationOf(NodeId member) {
            return Voters.UNKNOWN_INCARNATION;
        }

        @Override
        public long tickIntervalNanos() {
            return 60_000_000_000L; // commits are pushed, so ticks have nothing to do
        }

        @Override
        public boolean isIdle(long nowNanos) {
            return true;
        }

        @Override
        public void expireElectionTimeout(long nowNanos) {}

        @Override
        public void setCampaignDelay(long delayNanos) {}

        @Override
        public void onDisconnected(NodeId member) {}
    }
}
