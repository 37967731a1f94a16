package coterie.server.timeline;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.MetadataLogView;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.status.Health;
import coterie.node.Node;
import coterie.ring.NodeId;
import coterie.telemetry.Logging;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.MDC;

/**
 * Logs a node's start and stop, and each change in its view of the cluster. Listeners report the
 * members and the metadata. The rest is sampled from memory, because a lease or a leader is lost by
 * the mere passing of time. Thread-safe.
 */
public final class Timeline {

    private static final Logger LOG = LoggerFactory.getLogger(Logging.CLUSTER);
    private static final long SAMPLE_INTERVAL_NANOS = 500_000_000L;

    private final Node node;
    private final List<ShardDependencies> shards;
    private final Environment environment;
    private final StateLog states;
    private final RepairLines repair;
    private final boolean isBootstrapping;
    private ClusterMetadata metadata;
    private @Nullable BooleanSupplier awaitedReadiness;
    private Phase phase = Phase.STARTING;

    private enum Phase {
        STARTING,
        READY,
        STOPPING
    }

    /** Creates the timeline of a node that has not started yet. */
    public Timeline(Node node, List<ShardDependencies> shards, boolean isBootstrapping) {
        this.node = node;
        this.shards = shards;
        this.isBootstrapping = isBootstrapping;
        this.environment = shards.getFirst().environment();
        this.states = new StateLog(environment::nanos, line -> write(node.self(), line));
        this.repair = new RepairLines(node.self(), states);
        this.metadata = node.metadata();
    }

    /** Precedes the opening of the storage, which may take long or fail. */
    public static void logStart(NodeId self, String version, Path directory, boolean isNew) {
        write(
                self,
                "%s starts Coterie %s in the %sdata directory %s"
                        .formatted(self, version, isNew ? "new " : "", directory));
    }

    /** Must be called before the node starts or receives a message. */
    public void start(MetadataLog metadataLog) {
        metadataLog.addMetadataListener(this::onMetadataChanged);
        node.setMemberListener(this::onMemberChanged);
        shards.getFirst().mailbox().post(this::samplePeriodically);
    }

    /** A node that accepts requests need not be ready yet, so that is logged when it happens. */
    public synchronized void onAccepting(BooleanSupplier isReady) {
        if (phase == Phase.STARTING) {
            phase = Phase.READY;
            awaitedReadiness = isReady;
            sample();
        }
    }

    /**
     * Ends the observation, in which the node's own shutdown would look like a loss of its peers.
     */
    public synchronized void onStopping() {
        sample();
        states.flush();
        phase = Phase.STOPPING;
        write(node.self() + " is stopping");
    }

    public void onStopped(boolean isClean) {
        write(node.self() + " has stopped" + (isClean ? "" : ", but its storage did not close"));
    }

    /** A new cluster has absent members, unverified partitions and upgrades that are no news. */
    private boolean isObserving() {
        return phase == Phase.READY || (phase == Phase.STARTING && !isBootstrapping);
    }

    private synchronized void onMetadataChanged(ClusterMetadata changed) {
        if (isObserving()) {
            observeLeader();
            MetadataLines.between(metadata, changed).forEach(this::write);
        }
        metadata = changed;
    }

    private synchronized void onMemberChanged(NodeId member) {
        if (isObserving() && metadata.membership().member(member) != null) {
            observeMember(member);
        }
    }

    private void samplePeriodically() {
        sample();
        environment.scheduleAligned(SAMPLE_INTERVAL_NANOS, this::samplePeriodically);
    }

    private synchronized void sample() {
        if (awaitedReadiness != null && awaitedReadiness.getAsBoolean()) {
            awaitedReadiness = null;
            write(node.self() + " is ready: " + MetadataLines.summary(metadata));
        }
        if (isObserving()) {
            metadata.membership().states().keySet().forEach(this::observeMember);
            observeLeader();
            observeLease();
            repair.observeHints(
                    shards.stream()
                            .flatMap(shard -> shard.engine().hintBacklogs().stream())
                            .toList());
            repair.observeRepairs(List.copyOf(node.repair().pendingRepairs()));
            repair.observeLosses(node.repair().scrubStatus().lost());
            states.writeDue();
        }
    }

    private void observeMember(NodeId member) {
        String subject = "member " + member;
        Health health = node.healthOf(member);
        boolean isSelf = member.equals(node.self());
        if (!node.isReachable(member)) {
            states.set(subject, subject + " is unreachable");
        } else if (health == Health.HEALTHY) {
            states.setNormal(subject, subject + describe(health));
        } else if (!isSelf || (health != Health.STARTING && health != Health.STOPPING)) {
            states.set(subject, subject + describe(health));
        }
    }

    private static String describe(Health health) {
        return switch (health) {
            case HEALTHY -> " is reachable and reports no fault";
            case STARTING -> " is starting";
            case STOPPING -> " is stopping";
            case DISK_SLOW -> " has a slow disk";
            case DISK_HUNG -> " has a hung disk";
            case DISK_FAILED -> " has a failed disk";
            case DISK_FULL -> " has a full disk";
            case CUT_OFF -> " is cut off from most of its region";
        };
    }

    private void observeLeader() {
        MetadataLogView view = node.metadataLog();
        if (view.leader() != null) {
            states.set(
                    "leader",
                    "the metadata leader is "
                            + view.leader()
                            + "; the voters are "
                            + view.voters());
        } else if (phase == Phase.READY) {
            states.set("leader", "no metadata leader is known; the voters are " + view.voters());
        }
    }

    private void observeLease() {
        if (node.mayServeStrict(environment.nanos())) {
            states.setNormal("lease", node.self() + " has regained its ring lease");
        } else if (phase == Phase.READY) {
            states.set("lease", node.self() + " has no ring lease, and rejects strict requests");
        }
    }

    private void write(String line) {
        write(node.self(), line);
    }

    /** The threads that start and stop nodes belong to none, so the name is set here. */
    private static void write(NodeId self, String line) {
        try (var _ = MDC.putCloseable(Logging.NODE_KEY, self.value())) {
            LOG.info(line);
        }
    }
}
