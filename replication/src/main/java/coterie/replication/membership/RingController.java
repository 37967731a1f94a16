package coterie.replication.membership;

import coterie.consensus.LogNotification;
import coterie.consensus.LogSlot;
import coterie.consensus.Voters;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.ClusterVersion;
import coterie.replication.membership.metadata.Command;
import coterie.replication.shard.Environment;
import coterie.replication.shard.RingSettings;
import coterie.replication.transport.message.LeaseGrant;
import coterie.replication.transport.message.RingReport;
import coterie.replication.transport.message.TransferStatus;
import coterie.ring.Epoch;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.storage.version.Value;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Runs a node's part in ring leases and ring changes. Every node renews its lease and reports its
 * progress to the leader. The leader also grants leases, advances ring changes and maintains the
 * voter set.
 *
 * <p>The leader proposes only after its leadership is confirmed, and decides as of the last time at
 * which it certainly led: see {@link LeaseGrantor}.
 *
 * <p>Runs on the mailbox of the node's first shard, except for queries that say otherwise.
 */
public final class RingController {

    /** How often it is looked whether something is to be done. */
    private static final long TICK_NANOS = LeaseRenewal.MIN_REPORT_INTERVAL_NANOS;

    /** At rest it is looked so often in a lease's term, which is enough to renew it in time. */
    private static final int IDLE_TICKS_PER_TERM = 20;

    /** How long the leader tries to get a step agreed on, before it looks again what is due. */
    private static final long PROPOSAL_TIMEOUT_NANOS = 5_000_000_000L;

    private final NodeId self;
    private final MetadataLog metadataLog;
    private final RingPort port;
    private final Environment environment;
    private final int maxVoters;
    private final LeaseTerm leaseTerm;
    private final Lease lease;
    private final LeaseRenewal renewal;
    private final LeaseGrantor grantor;
    private final RingChangeDriver driver;
    private final ReportedClock reportedClock;
    private final long idleTickNanos;
    private final Ticker ticker;
    private final Map<NodeId, Long> unreachableSince = new TreeMap<>();
    private final Map<NodeId, Long> lastReportNanos = new TreeMap<>();
    private final VoterSelector.MemberHealth memberHealth = new ObservedHealth();
    private boolean isProposing;
    private long votersProposedNanos;
    private @Nullable Epoch epoch;
    private long epochSinceNanos;
    private volatile @Nullable TransferStatus progress;
    private volatile SortedMap<NodeId, Long> unreachableNanos = Collections.emptySortedMap();
    private volatile boolean isBootstrapping;

    /** Before the agreement's start. */
    public RingController(
            NodeId self,
            MetadataLog metadataLog,
            RingPort port,
            Environment environment,
            RingSettings settings) {
        long nowNanos = environment.nanos();
        this.leaseTerm = new LeaseTerm(settings.leaseNanos());
        this.self = self;
        this.metadataLog = metadataLog;
        this.port = port;
        this.environment = environment;
        this.maxVoters = settings.voters();
        this.lease = new Lease(leaseTerm, nowNanos);
        this.renewal = new LeaseRenewal(leaseTerm, lease, environment.random());
        PendingReplicaCounts pendingReplicas = new PendingReplicaCounts();
        this.grantor = new LeaseGrantor(leaseTerm, nowNanos, pendingReplicas);
        this.driver = new RingChangeDriver(pendingReplicas);
        this.reportedClock = new ReportedClock(environment, port.clock());
        this.idleTickNanos =
                Math.clamp(leaseTerm.nanos() / IDLE_TICKS_PER_TERM, TICK_NANOS, 5 * TICK_NANOS);
        this.ticker = new Ticker(environment, TICK_NANOS, idleTickNanos, this::isIdle, this::tick);
        this.votersProposedNanos = nowNanos - PROPOSAL_TIMEOUT_NANOS;
        this.epochSinceNanos = nowNanos;
        ClusterMetadata metadata = metadataLog.state();
        leaseTerm.adopt(metadata);
        this.epoch = metadata == null ? null : metadata.membership().epoch();
        this.isBootstrapping =
                metadata != null
                        && metadata.membership().states().containsKey(self)
                        && !LogSlot.FIRST.isBefore(metadataLog.nextSlot());
        metadataLog.addMetadataListener(this::onMetadataChanged);
        metadataLog.addLeadershipListener(this::onLeadershipConfirmed);
    }

    /** Begins. */
    public void start() {
        ticker.tick();
    }

    /** A member has been lost, or is back. */
    public void onReachabilityChanged() {
        updateReachability();
        ticker.wakeIfBusy();
    }

    /**
     * Whether this node may answer strict requests by the ring that it knows: while it has a lease,
     * or has come to found the cluster and knows neither of a lease nor of another ring since. From
     * any thread.
     *
     * <p>Founders agree on nothing before they have met, and are to serve what they can until then.
     * So a founder that lost its disk, and reaches nobody who knows better, answers by the founding
     * ring. What it says itself does not count, and members reject its epoch; what is left is a
     * write of N = 1, or one of which most replicas have lost their disks.
     *
     * @param nowNanos by the clock of the first shard
     */
    public boolean mayServeStrict(long nowNanos) {
        return isBootstrapping || lease.isValid(nowNanos);
    }

    /** Whether this node has a lease. From any thread. */
    public boolean hasLease(long nowNanos) {
        return lease.isValid(nowNanos);
    }

    /**
     * How far all members are together with the change in progress, as the leader told last; or
     * null if it has not. From any thread.
     */
    public @Nullable TransferStatus ringChangeProgress() {
        return progress;
    }

    /**
     * For how long this node has not reached the member, give or take {@value #TICK_NANOS} ns; 0 if
     * it does. From any thread.
     */
    public long unreachableNanos(NodeId member) {
        return unreachableNanos.getOrDefault(member, 0L);
    }

    private void onMetadataChanged(ClusterMetadata state) {
        if (leaseTerm.adopt(state)) {
            renewal.onTermChanged();
        }
        if (!state.membership().epoch().equals(epoch)) {
            epoch = state.membership().epoch();
            epochSinceNanos = environment.nanos();
            isBootstrapping = false;
        }
        ticker.wakeIfBusy();
    }

    private void tick() {
        updateReachability();
        reportIfDue();
    }

    private boolean isIdle() {
        ClusterMetadata state = metadataLog.state();
        return state != null
                // The cluster's lease may be much shorter than the one that the ticker was made
                // for.
                && leaseTerm.nanos() >= idleTickNanos * IDLE_TICKS_PER_TERM / 4
                && !hasPendingRingWork(state.membership())
                && unreachableSince.isEmpty()
                && !(state.supports(ClusterVersion.V0_3) && reportedClock.needsEarlyReport())
                && lease.isValid(environment.nanos());
    }

    private boolean hasPendingRingWork(Membership membership) {
        return membership.pendingChange() != null || membership.pendingDrops().containsKey(self);
    }

    private void updateReachability() {
        ClusterMetadata state = metadataLog.state();
        if (state != null) {
            Set<NodeId> members = state.membership().states().keySet();
            unreachableSince.keySet().retainAll(members);
            for (NodeId member : members) {
                if (port.isReachable(member)) {
                    unreachableSince.remove(member);
                } else {
                    unreachableSince.putIfAbsent(member, environment.nanos());
                }
            }
            long nowNanos = environment.nanos();
            lastReportNanos.keySet().removeAll(unreachableSince.keySet());
            lastReportNanos
                    .values()
                    .removeIf(reported -> nowNanos - reported > 2 * leaseTerm.renewalNanos());
            SortedMap<NodeId, Long> durations = new TreeMap<>();
            unreachableSince.forEach((member, since) -> durations.put(member, nowNanos - since));
            unreachableNanos = durations;
        }
    }

    /** Tells the leader how far this node is, if it is time. */
    private void reportIfDue() {
        ClusterMetadata state = metadataLog.state();
        NodeId leader = metadataLog.view().leader();
        TransferStatus transfers = port.transfers();
        reportedClock.update();
        if (state == null || leader == null || transfers == null) {
            return;
        }
        if (state.supports(ClusterVersion.V0_3) && reportedClock.needsEarlyReport()) {
            renewal.requestEarlyReport(environment.nanos());
        }
        RingReport report =
                renewal.reportIfDue(
                        leader,
                        transfers,
                        hasPendingRingWork(state.membership()),
                        environment.nanos());
        if (report != null) {
            if (!metadataLog.voters().contains(self)) {
                // The request tells the incarnation under which this node could be given a seat.
                metadataLog.catchUp(leader);
            }
            environment.send(
                    leader,
                    state.supports(ClusterVersion.V0_3) ? reportedClock.addTo(report) : report);
        }
    }

    /** A member, or this node itself, takes this node for the leader. */
    public void onMessage(NodeId from, RingReport report) {
        ClusterMetadata state = metadataLog.state();
        if (state != null && state.membership().states().containsKey(from)) {
            grantor.onReport(from, report, environment.nanos());
            lastReportNanos.put(from, environment.nanos());
            metadataLog.confirmLeadership();
        }
    }

    /** The leader has answered. */
    public void onMessage(NodeId from, LeaseGrant grant) {
        boolean isTimely = renewal.isTimely(grant, environment.nanos());
        if (renewal.acceptReply(grant)) {
            if (isTimely || port.clock().millis() == Value.NO_TIME) {
                reportedClock.onGrant(grant, leaseTerm.nanos());
            }
            isBootstrapping &= !grant.isGranted();
            progress = grant.transfers();
            if (metadataLog.nextSlot().isBefore(grant.nextSlot())) {
                metadataLog.catchUp(from);
            }
            port.allowFetching(grant.epochReachedByAll());
            reportIfDue();
        }
    }

    private void onLeadershipConfirmed(LogNotification.LeadershipConfirmed confirmation) {
        ClusterMetadata state = metadataLog.state();
        if (state == null) {
            return;
        }
        Membership membership = state.membership();
        grantor.onLeadershipConfirmed(
                        confirmation, membership, epochSinceNanos, environment.nanos())
                .forEach(reply -> environment.send(reply.to(), reply.grant()));
        boolean isEpochAdopted =
                grantor.canAdvanceRing(membership, confirmation.sinceNanos(), epochSinceNanos);
        Command command = driver.nextCommand(membership, isEpochAdopted, grantor.transfers());
        boolean isDue =
                command != null
                        && !wouldRemoveVoter(command, membership)
                        && (!(command instanceof Command.Advance)
                                || StrongReplicaReadiness.isReady(state, grantor.transfers()));
        Command setLease = leaseTerm.commandIfDue(state, isEpochAdopted);
        if (command != null && isDue) {
            propose(command);
        } else if (setLease != null && metadataLog.allSupport(ClusterVersion.V0_3, List.of())) {
            propose(setLease);
        } else if (isUpgradeDue(state)) {
            propose(new Command.Upgrade(ClusterVersion.LATEST, membership.epoch()));
        }
        updateVoters(membership);
    }

    private boolean isUpgradeDue(ClusterMetadata state) {
        return !state.supports(ClusterVersion.LATEST)
                && state.membership().pendingChange() == null
                && metadataLog.allSupport(ClusterVersion.LATEST, List.of());
    }

    private void propose(Command command) {
        if (!isProposing) {
            isProposing = true;
            metadataLog.propose(command, PROPOSAL_TIMEOUT_NANOS, this::onProposalResult);
        }
    }

    private void onProposalResult(ProposalResult result) {
        isProposing = false;
        // A new cluster is not ready before its upgrade, which should not wait for the next report.
        if (result instanceof ProposalResult.Committed committed
                && isUpgradeDue(committed.state())) {
            environment.schedule(0, metadataLog::confirmLeadership);
        }
    }

    /**
     * Whether a voter would go with its seat. Two that went so would be a majority of three voters
     * that nobody hears again, so the last step waits until others vote in their places.
     */
    private boolean wouldRemoveVoter(Command command, Membership membership) {
        PendingRingChange change = membership.pendingChange();
        if (!(command instanceof Command.Advance) || change == null) {
            return false;
        }
        NodeId joiningNode = membership.joiningNode();
        return switch (change.step()) {
            case BEGIN ->
                    change.isCancelled()
                            && joiningNode != null
                            && metadataLog.voters().contains(joiningNode);
            case SWITCH ->
                    change.change().departingMembers().stream()
                            .anyMatch(metadataLog.voters()::contains);
        };
    }

    private void updateVoters(Membership membership) {
        long nowNanos = environment.nanos();
        if (nowNanos - votersProposedNanos < PROPOSAL_TIMEOUT_NANOS) {
            return;
        }
        Voters newVoters =
                VoterSelector.selectIfChanged(
                        membership, metadataLog.voters(), maxVoters, memberHealth);
        if (newVoters != null) {
            votersProposedNanos = nowNanos;
            metadataLog.proposeVoters(newVoters, PROPOSAL_TIMEOUT_NANOS);
        }
    }

    /** What this node knows of the others. */
    private final class ObservedHealth implements VoterSelector.MemberHealth {

        @Override
        public boolean isLongUnreachable(NodeId member) {
            Long since = unreachableSince.get(member);
            return since != null
                    && environment.nanos() - since > VoterSelector.MAX_UNREACHABLE_NANOS;
        }

        @Override
        public boolean isReachable(NodeId member) {
            return !unreachableSince.containsKey(member);
        }

        /**
         * Only of a member that has reported lately. Any other may have lost its disk since, and a
         * seat under its old incarnation would be empty.
         */
        @Override
        public long incarnationOf(NodeId member) {
            return lastReportNanos.containsKey(member)
                    ? metadataLog.incarnationOf(member)
                    : Voters.UNKNOWN_INCARNATION;
        }
    }
}
