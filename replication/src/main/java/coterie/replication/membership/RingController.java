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
    private static final long TICK_NANOS = LeaseRenewal.MIN_PAUSE_NANOS;

    /** At rest it is looked so often in a lease's term, which is enough to renew it in time. */
    private static final int RESTING_TICKS_PER_TERM = 20;

    /** How long the leader tries to get a step agreed on, before it looks again what is due. */
    private static final long PROPOSAL_NANOS = 5_000_000_000L;

    private final NodeId self;
    private final MetadataLog metadataLog;
    private final RingPort port;
    private final Environment environment;
    private final int maxVoters;
    private final LeaseTerm term;
    private final Lease lease;
    private final LeaseRenewal renewal;
    private final LeaseGrantor giver;
    private final RingChangeDriver driver;
    private final ReportedClock wallClock;
    private final long restingNanos;
    private final Ticker ticker;
    private final Map<NodeId, Long> unreachableSince = new TreeMap<>();
    private final Map<NodeId, Long> reportedNanos = new TreeMap<>();
    private final VoterSelector.Outlook outlook = new MembersInReach();
    private boolean isProposing;
    private long votersProposedNanos;
    private @Nullable Epoch epoch;
    private long epochSinceNanos;
    private volatile @Nullable TransferStatus progress;
    private volatile SortedMap<NodeId, Long> silentNanos = Collections.emptySortedMap();
    private volatile boolean isBootstrapping;

    /** Before the agreement's start. */
    public RingController(
            NodeId self,
            MetadataLog metadataLog,
            RingPort port,
            Environment environment,
            RingSettings settings) {
        long nowNanos = environment.nanos();
        this.term = new LeaseTerm(settings.leaseNanos());
        this.self = self;
        this.metadataLog = metadataLog;
        this.port = port;
        this.environment = environment;
        this.maxVoters = settings.voters();
        this.lease = new Lease(term, nowNanos);
        this.renewal = new LeaseRenewal(term, lease, environment.random());
        PendingReplicaCounts toMake = new PendingReplicaCounts();
        this.giver = new LeaseGrantor(term, nowNanos, toMake);
        this.driver = new RingChangeDriver(toMake);
        this.wallClock = new ReportedClock(environment, port.clock());
        this.restingNanos =
                Math.clamp(term.nanos() / RESTING_TICKS_PER_TERM, TICK_NANOS, 5 * TICK_NANOS);
        this.ticker = new Ticker(environment, TICK_NANOS, restingNanos, this::isAtRest, this::tick);
        this.votersProposedNanos = nowNanos - PROPOSAL_NANOS;
        this.epochSinceNanos = nowNanos;
        ClusterMetadata known = metadataLog.state();
        term.adopt(known);
        this.epoch = known == null ? null : known.membership().epoch();
        this.isBootstrapping =
                known != null
                        && known.membership().states().containsKey(self)
                        && !LogSlot.FIRST.isBefore(metadataLog.next());
        metadataLog.follow(this::agreed);
        metadataLog.whenConfirmed(this::confirmed);
    }

    /** Begins. */
    public void start() {
        ticker.tick();
    }

    /** A member has been lost, or is back. */
    public void reachChanged() {
        watch();
        ticker.stir();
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
    public @Nullable TransferStatus progress() {
        return progress;
    }

    /**
     * For how long this node has not reached the member, give or take {@value #TICK_NANOS} ns; 0 if
     * it does. From any thread.
     */
    public long silentNanos(NodeId member) {
        return silentNanos.getOrDefault(member, 0L);
    }

    private void agreed(ClusterMetadata state) {
        if (term.adopt(state)) {
            renewal.termChanged();
        }
        if (!state.membership().epoch().equals(epoch)) {
            epoch = state.membership().epoch();
            epochSinceNanos = environment.nanos();
            isBootstrapping = false;
        }
        ticker.stir();
    }

    private void tick() {
        watch();
        report();
    }

    private boolean isAtRest() {
        ClusterMetadata state = metadataLog.state();
        return state != null
                // The cluster's lease may be much shorter than the one that the ticker was made
                // for.
                && term.nanos() >= restingNanos * RESTING_TICKS_PER_TERM / 4
                && !isBusy(state.membership())
                && unreachableSince.isEmpty()
                && !(state.supports(ClusterVersion.V0_3) && wallClock.isUrgent())
                && lease.isValid(environment.nanos());
    }

    private boolean isBusy(Membership membership) {
        return membership.undertaking() != null || membership.dropping().containsKey(self);
    }

    private void watch() {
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
            reportedNanos.keySet().removeAll(unreachableSince.keySet());
            reportedNanos
                    .values()
                    .removeIf(reported -> nowNanos - reported > 2 * term.renewalNanos());
            SortedMap<NodeId, Long> silent = new TreeMap<>();
            unreachableSince.forEach((member, since) -> silent.put(member, nowNanos - since));
            silentNanos = silent;
        }
    }

    /** Tells the leader how far this node is, if it is time. */
    private void report() {
        ClusterMetadata state = metadataLog.state();
        NodeId leader = metadataLog.view().leader();
        TransferStatus transfers = port.transfers();
        wallClock.update();
        if (state == null || leader == null || transfers == null) {
            return;
        }
        if (state.supports(ClusterVersion.V0_3) && wallClock.isUrgent()) {
            renewal.hurry(environment.nanos());
        }
        RingReport report =
                renewal.due(leader, transfers, isBusy(state.membership()), environment.nanos());
        if (report != null) {
            if (!metadataLog.voters().contains(self)) {
                // The request tells the incarnation under which this node could be given a seat.
                metadataLog.catchUp(leader);
            }
            environment.send(
                    leader, state.supports(ClusterVersion.V0_3) ? wallClock.addTo(report) : report);
        }
    }

    /** A member, or this node itself, takes this node for the leader. */
    public void received(NodeId from, RingReport report) {
        ClusterMetadata state = metadataLog.state();
        if (state != null && state.membership().states().containsKey(from)) {
            giver.heard(from, report, environment.nanos());
            reportedNanos.put(from, environment.nanos());
            metadataLog.confirm();
        }
    }

    /** The leader has answered. */
    public void received(NodeId from, LeaseGrant grant) {
        boolean isPrompt = renewal.isPrompt(grant, environment.nanos());
        if (renewal.answered(grant)) {
            if (isPrompt || port.clock().millis() == Value.NO_TIME) {
                wallClock.granted(grant, term.nanos());
            }
            isBootstrapping &= !grant.given();
            progress = grant.transfers();
            if (metadataLog.next().isBefore(grant.next())) {
                metadataLog.catchUp(from);
            }
            port.mayFetch(grant.allHaveCome());
            report();
        }
    }

    private void confirmed(LogNotification.LeadershipConfirmed notice) {
        ClusterMetadata state = metadataLog.state();
        if (state == null) {
            return;
        }
        Membership membership = state.membership();
        giver.confirmed(notice, membership, epochSinceNanos, environment.nanos())
                .forEach(answer -> environment.send(answer.to(), answer.grant()));
        boolean hasPassed = giver.mayPass(membership, notice.sinceNanos(), epochSinceNanos);
        Command command = driver.next(membership, hasPassed, giver.transfers());
        boolean isDue =
                command != null
                        && !wouldLoseSeat(command, membership)
                        && (!(command instanceof Command.Advance)
                                || StrongReplicaReadiness.areLearned(state, giver.transfers()));
        Command setLease = term.due(state, hasPassed);
        if (command != null && isDue) {
            propose(command);
        } else if (setLease != null && metadataLog.allSupport(ClusterVersion.V0_3, List.of())) {
            propose(setLease);
        } else if (isUpgradeDue(state)) {
            propose(new Command.Upgrade(ClusterVersion.LATEST, membership.epoch()));
        }
        seeToVoters(membership);
    }

    private boolean isUpgradeDue(ClusterMetadata state) {
        return !state.supports(ClusterVersion.LATEST)
                && state.membership().undertaking() == null
                && metadataLog.allSupport(ClusterVersion.LATEST, List.of());
    }

    private void propose(Command command) {
        if (!isProposing) {
            isProposing = true;
            metadataLog.propose(command, PROPOSAL_NANOS, this::proposalEnded);
        }
    }

    private void proposalEnded(ProposalResult result) {
        isProposing = false;
        // A new cluster is not ready before its upgrade, which should not wait for the next report.
        if (result instanceof ProposalResult.Agreed agreed && isUpgradeDue(agreed.state())) {
            environment.after(0, metadataLog::confirm);
        }
    }

    /**
     * Whether a voter would go with its seat. Two that went so would be a majority of three voters
     * that nobody hears again, so the last step waits until others vote in their places.
     */
    private boolean wouldLoseSeat(Command command, Membership membership) {
        PendingRingChange change = membership.undertaking();
        if (!(command instanceof Command.Advance) || change == null) {
            return false;
        }
        NodeId newcomer = membership.newcomer();
        return switch (change.step()) {
            case BEGIN ->
                    change.isCancelled()
                            && newcomer != null
                            && metadataLog.voters().contains(newcomer);
            case SWITCH ->
                    change.change().departing().stream().anyMatch(metadataLog.voters()::contains);
        };
    }

    private void seeToVoters(Membership membership) {
        long nowNanos = environment.nanos();
        if (nowNanos - votersProposedNanos < PROPOSAL_NANOS) {
            return;
        }
        Voters better = VoterSelector.better(membership, metadataLog.voters(), maxVoters, outlook);
        if (better != null) {
            votersProposedNanos = nowNanos;
            metadataLog.proposeVoters(better, PROPOSAL_NANOS);
        }
    }

    /** What this node knows of the others. */
    private final class MembersInReach implements VoterSelector.Outlook {

        @Override
        public boolean isLost(NodeId member) {
            Long since = unreachableSince.get(member);
            return since != null && environment.nanos() - since > VoterSelector.TIMEOUT_NANOS;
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
            return reportedNanos.containsKey(member)
                    ? metadataLog.incarnationOf(member)
                    : Voters.UNKNOWN;
        }
    }
}
