package coterie.cluster.membership;

import coterie.cluster.environment.ClusterClock;
import coterie.cluster.environment.PauseDetector;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.MetadataLogListener;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.settings.RingSettings;
import coterie.cluster.status.Health;
import coterie.cluster.testkit.ClockDrift;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.consensus.LogState;
import coterie.ring.Epoch;
import coterie.ring.MemberState;
import coterie.ring.Membership;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.Topology;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** One run of a node in a {@link RingTestCluster}. Timers simulate the work of its shards. */
final class RingTestNode implements MetadataLogListener, RingPort {

    final NodeId self;
    final MetadataLog metadataLog;
    final RingController controller;
    final DiskRegistration registration;
    final FakeEnvironment environment;

    /**
     * How often the controller has checked a member's reachability, which it does for every member
     * at each tick.
     */
    int reachabilityChecks;

    private final RingTestCluster cluster;
    private final ClusterClock clock;
    private final PauseDetector pauses;
    private final RandomGenerator random;
    private @Nullable ClusterMetadata adoptedMetadata;
    private @Nullable Epoch fetchingEpoch;
    private @Nullable Epoch fetchedEpoch;
    private @Nullable Epoch handedOverEpoch;

    RingTestNode(RingTestCluster cluster, NodeId self, LogState storedState) {
        this.cluster = cluster;
        this.self = self;
        this.random = cluster.random().split();
        this.environment =
                new FakeEnvironment(
                        cluster.time, random, (to, message) -> cluster.send(self, to, message));
        environment.setClock(random.nextLong(), new ClockDrift(random.nextInt(-10_000, 10_000)));
        this.pauses = new PauseDetector(environment, _ -> {});
        this.clock = new ClusterClock(environment);
        this.metadataLog = new MetadataLog(self, storedState, this::save, environment, this);
        this.controller =
                new RingController(
                        self,
                        metadataLog,
                        this,
                        environment,
                        new RingSettings(
                                cluster.leaseNanos.getOrDefault(
                                        self, RingTestCluster.SETTINGS.leaseNanos()),
                                RingTestCluster.SETTINGS.voters()));
        this.registration = new DiskRegistration(self, metadataLog, environment, 3);
        this.adoptedMetadata = metadataLog.state();
    }

    void start() {
        pauses.start();
        metadataLog.start();
        controller.start();
        Long diskId = cluster.diskIds.get(self);
        if (diskId != null) {
            registration.onDiskId(diskId);
        }
        if (adoptedMetadata != null) {
            simulateHandover(epoch());
        }
    }

    boolean mayServeStrict() {
        long defaultLeaseNanos = RingTestCluster.SETTINGS.leaseNanos();
        long extraNanos =
                cluster.usesLocalLeaseSetting
                        ? cluster.leaseNanos.getOrDefault(self, defaultLeaseNanos)
                                - defaultLeaseNanos
                        : 0;
        return adoptedMetadata != null
                && controller.mayServeStrict(environment.nanos() - extraNanos);
    }

    private Membership membership() {
        if (adoptedMetadata == null) {
            throw new IllegalStateException(self + " has no metadata yet");
        }
        return adoptedMetadata.membership();
    }

    Epoch epoch() {
        return adoptedMetadata == null ? Epoch.FIRST : membership().epoch();
    }

    Topology topology() {
        return membership().topology();
    }

    private void save(byte[] state, Runnable onDurable) {
        long nanos =
                healthOf(self).isDiskFault()
                        ? 400 * RingTestCluster.MILLIS
                        : random.nextLong(10 * RingTestCluster.MILLIS);
        environment.runAfter(
                nanos,
                () -> {
                    if (!healthOf(self).isDiskUnusable()) {
                        cluster.store(self, state);
                        onDurable.run();
                    } else {
                        save(state, onDurable);
                    }
                });
    }

    @Override
    public long pauseCount() {
        return pauses.pauseCount();
    }

    @Override
    public Health healthOf(NodeId member) {
        return cluster.healthOf(member);
    }

    @Override
    public void onMetadataChanged(ClusterMetadata state) {
        environment.runAfter(random.nextLong(100 * RingTestCluster.MILLIS), () -> adopt(state));
    }

    private void adopt(ClusterMetadata state) {
        if (adoptedMetadata == null || epoch().compareTo(state.membership().epoch()) <= 0) {
            boolean isNewEpoch =
                    adoptedMetadata == null || !epoch().equals(state.membership().epoch());
            adoptedMetadata = state;
            cluster.onAdopted(state);
            if (isNewEpoch) {
                simulateHandover(state.membership().epoch());
            }
        }
    }

    /** Completes the epoch's handovers and drops after a random delay. */
    private void simulateHandover(Epoch epoch) {
        environment.runAfter(
                random.nextLong(3 * RingTestCluster.SECOND),
                () -> {
                    if (cluster.areHandoversStalled) {
                        simulateHandover(epoch);
                    } else if (epoch.equals(epoch())) {
                        handedOverEpoch = epoch;
                    }
                });
    }

    @Override
    public @Nullable TransferStatus transfers() {
        if (adoptedMetadata == null || adoptedMetadata.needsMigration()) {
            return null;
        }
        PendingRingChange change = membership().pendingChange();
        boolean isAtBeginStep =
                change != null
                        && change.step() == PendingRingChange.Step.BEGIN
                        && !change.isCancelled();
        boolean isFetching =
                isAtBeginStep
                        && RingTestCluster.nodesWithNewReplicas(membership()).contains(self)
                        && !epoch().equals(fetchedEpoch);
        boolean isHandedOver = epoch().equals(handedOverEpoch);
        boolean isLeaving = membership().states().get(self) == MemberState.LEAVING;
        boolean isDropping = membership().pendingDrops().containsKey(self);
        return new TransferStatus(
                epoch(),
                isFetching ? 1 : 0,
                isLeaving && !isHandedOver ? 1 : 0,
                isDropping && !isHandedOver ? 1 : 0,
                0,
                0,
                List.of());
    }

    @Override
    public void allowFetching(Epoch beginEpoch) {
        PendingRingChange change = adoptedMetadata == null ? null : membership().pendingChange();
        if (change != null
                && beginEpoch.equals(epoch())
                && !beginEpoch.equals(fetchingEpoch)
                && RingTestCluster.nodesWithNewReplicas(membership()).contains(self)) {
            fetchingEpoch = beginEpoch;
            cluster.onFetchStarted(self, beginEpoch);
            simulateFetch(beginEpoch);
        }
    }

    private void simulateFetch(Epoch beginEpoch) {
        environment.runAfter(
                random.nextLong(3 * RingTestCluster.SECOND),
                () -> {
                    if (cluster.areFetchesStalled) {
                        simulateFetch(beginEpoch);
                    } else if (beginEpoch.equals(epoch())) {
                        fetchedEpoch = beginEpoch;
                        cluster.onFetchCompleted(self, beginEpoch);
                    }
                });
    }

    @Override
    public boolean isReachable(NodeId member) {
        reachabilityChecks++;
        return cluster.isReachable(self, member)
                && (!cluster.nonVotersSeemUnreachable || metadataLog.voters().contains(member));
    }

    @Override
    public ClusterClock clock() {
        return clock;
    }

    @Override
    public boolean mayUpgrade() {
        return cluster.mayUpgrade && cluster.onLastRelease.isEmpty();
    }

    @Override
    public boolean mayMigrate() {
        return cluster.mayMigrate && runsLatestVersion(self);
    }

    @Override
    public boolean runsLatestVersion(NodeId member) {
        return !cluster.onLastRelease.contains(member);
    }

    @Override
    public void recordEvent(Enum<?> event) {}

    @Override
    public void onUndecodable(String reason) {
        throw new IllegalStateException(reason);
    }
}
