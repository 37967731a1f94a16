package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.BucketProperties.Conflict;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.Message;
import coterie.cluster.message.PeerReply;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.testkit.TestRings;
import coterie.cluster.testkit.VersionPlan;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import coterie.storage.version.Content;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;

/**
 * Simulates client sessions that send each request to a random one of five nodes, under message
 * loss, network partitions, crashes, a lost disk, a join and changes of N.
 */
final class SessionSimulation {

    /**
     * Protocol bugs that the checker must detect. They are simulated with weaker requests or forged
     * replies.
     */
    enum InjectedFault {
        NONE,
        READ_QUORUM_TOO_SMALL,
        WRITE_QUORUM_TOO_SMALL,
        SLOPPY_READS,
        SLOPPY_WRITES,
        ACKNOWLEDGES_LOST_WRITE,
        NO_WRITE_BACK,
        RESPONDS_BEFORE_WRITE_BACK,
        ACKNOWLEDGES_BEFORE_SYNC,
        COUNTS_UNVERIFIED_REPLY,
        DELETES_WITHOUT_READ,
        IGNORES_EARLIER_N
    }

    private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
    private static final int SESSIONS = 2;
    private static final int KEYS = 4;
    private static final int REQUESTS = 150;
    private static final int TIMEOUT_MILLIS = 60;

    private final VersionPlan versions;
    private final ScriptedCluster cluster;
    private final SessionHistory history = new SessionHistory();
    private final SplittableRandom random;
    private final InjectedFault fault;
    private final boolean losesADisk;
    private final Set<String> isolated = new TreeSet<>();
    private boolean hasLostADisk;
    private boolean isReading;
    private boolean isRepairEnabled;

    SessionSimulation(long seed, InjectedFault fault) {
        this.random = new SplittableRandom(seed);
        this.fault = fault;
        this.versions = VersionPlan.of(seed);
        this.cluster = new ScriptedCluster(NODES.size(), 4, versions.initial());
        this.losesADisk = random.nextBoolean();
    }

    SessionHistory run() {
        cluster.applyMetadata(new Command.SetStrongCopies(3));
        setN(3);
        cluster.advanceMillis(2_000);
        cluster.setMessageFilter(this::shouldDeliver);
        for (int i = 0; i < REQUESTS; i++) {
            if (i == REQUESTS / 2 && versions.upgradesMidway()) {
                cluster.upgrade(ClusterVersion.LATEST);
            }
            injectRandomEvent();
            int key = random.nextInt(KEYS);
            isReading = random.nextInt(3) > 0;
            if (isReading) {
                read(random.nextInt(SESSIONS), key);
            } else {
                write(key % SESSIONS, key);
            }
        }
        return history;
    }

    private String randomNode() {
        return NODES.get(random.nextInt(NODES.size()));
    }

    /** Each session has one key in a bucket with siblings, and one in a last-write-wins bucket. */
    private static Key key(int key) {
        return Key.of(
                (key < SESSIONS ? Conflict.SIBLINGS : Conflict.LAST_WRITE_WINS).name(),
                new byte[] {(byte) key});
    }

    private void setN(int n) {
        for (Conflict conflict : Conflict.values()) {
            BucketProperties properties =
                    new BucketProperties(
                            n,
                            ReplicaCount.Symbolic.ONE,
                            ReplicaCount.Symbolic.ONE,
                            Quorum.Kind.SLOPPY,
                            conflict);
            cluster.applyMetadata(
                    new Command.SetBucket(
                            conflict.name(), properties, fault == InjectedFault.IGNORES_EARLIER_N));
        }
    }

    private void injectRandomEvent() {
        String node = randomNode();
        switch (random.nextInt(30)) {
            case 0 -> setN(random.nextInt(1, NODES.size() + 1));
            case 1, 2, 3 -> {
                if (isolated.size() < 2 && isolated.add(node)) {
                    cluster.isolate(node);
                }
            }
            case 4, 5, 6 -> heal();
            case 7, 8 -> restart(List.of(node), losesADisk && !hasLostADisk);
            case 9 -> restart(NODES, false);
            // Hint delivery and anti-entropy are usually blocked,
            // because they would mask the injected faults.
            case 10, 11, 12 -> isRepairEnabled = random.nextInt(4) == 0;
            case 13 -> changeRing();
            default -> {}
        }
    }

    /** Advances the join of a sixth node by one step, so that requests run during each step. */
    private void changeRing() {
        heal();
        if (cluster.membership().pendingChange() != null) {
            cluster.setMessageFilter((_, _) -> true);
            cluster.allowTransfers();
            for (int iteration = 0; iteration < 100 && cluster.fetchesLeft() > 0; iteration++) {
                cluster.advanceMillis(50);
            }
            cluster.setMessageFilter(this::shouldDeliver);
            if (cluster.fetchesLeft() == 0) {
                cluster.advanceRingChange();
            }
        } else if (cluster.membership().epoch().equals(Epoch.FIRST)) {
            cluster.join("n6");
            cluster.start("n6");
        }
    }

    private void heal() {
        isolated.forEach(cluster::reconnect);
        isolated.clear();
    }

    private void restart(List<String> nodes, boolean wipeDisks) {
        heal();
        nodes.forEach(cluster::crash);
        if (wipeDisks) {
            hasLostADisk = true;
            nodes.forEach(cluster::wipe);
        }
        nodes.forEach(cluster::start);
        cluster.advanceMillis(20);
    }

    private boolean shouldDeliver(NodeId to, Message message) {
        boolean isLost = random.nextInt(5) == 0;
        return switch (message) {
            case WriteRequest.Replicate _, WriteRequest.ReplicateDelta _ -> {
                if (shouldForgeAck(isLost) && !cluster.senderOf(message).equals(to)) {
                    cluster.node(cluster.senderOf(message).value())
                            .peerListener()
                            .onMessage(to, new PeerReply.Stored(message.id(), message.epoch()));
                }
                yield !isLost && !(isReading && fault == InjectedFault.NO_WRITE_BACK);
            }
            case ReadReply reply when fault == InjectedFault.COUNTS_UNVERIFIED_REPLY -> {
                cluster.node(to.value())
                        .peerListener()
                        .onMessage(
                                cluster.senderOf(message),
                                new ReadReply(reply.id(), reply.epoch(), reply.record(), true));
                yield false;
            }
            case WriteRequest.DeliverHint _, RepairRequest<?> _ -> isRepairEnabled;
            default -> true;
        };
    }

    private boolean shouldForgeAck(boolean isLost) {
        return switch (fault) {
            case ACKNOWLEDGES_LOST_WRITE -> isLost && !isReading;
            case ACKNOWLEDGES_BEFORE_SYNC -> !isLost && !isReading;
            case NO_WRITE_BACK, RESPONDS_BEFORE_WRITE_BACK -> isReading;
            default -> false;
        };
    }

    private <T> T await(List<T> outcomes) {
        for (int millis = 0; outcomes.isEmpty() && millis <= TIMEOUT_MILLIS; millis++) {
            cluster.advanceMillis(1);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private Quorum.Kind quorumKind(InjectedFault smallQuorumFault, InjectedFault sloppyFault) {
        return fault == smallQuorumFault
                ? Quorum.Kind.STRICT
                : fault == sloppyFault ? Quorum.Kind.SLOPPY : Quorum.Kind.SESSION;
    }

    private void read(int session, int key) {
        Quorum.Kind kind =
                quorumKind(InjectedFault.READ_QUORUM_TOO_SMALL, InjectedFault.SLOPPY_READS);
        ReplicaCount r = kind == Quorum.Kind.SLOPPY ? ReplicaCount.Symbolic.QUORUM : null;
        List<ReadOutcome> outcomes = new ArrayList<>();
        cluster.node(randomNode())
                .ordinaryKeys()
                .get(
                        new GetRequest(
                                key(key), null, null, r, kind, TIMEOUT_MILLIS * VirtualTime.MILLI),
                        outcomes::add);
        if (await(outcomes) instanceof ReadOutcome.Read read) {
            history.checkRead(
                    session,
                    key,
                    read.siblings().values().stream()
                            .mapToInt(sibling ->
                                    sibling.value() instanceof Content content
                                            ? Integer.parseInt(new String(content.bytes(), UTF_8))
                                            : 0)
                            .max()
                            .orElse(0));
        }
    }

    private void write(int session, int key) {
        Quorum.Kind kind =
                quorumKind(InjectedFault.WRITE_QUORUM_TOO_SMALL, InjectedFault.SLOPPY_WRITES);
        // Only session writes delete. Other deletes skip the initial read, and would cause a
        // violation unrelated to the injected fault.
        boolean isDelete = random.nextInt(5) == 0 && kind == Quorum.Kind.SESSION;
        SessionHistory.Write write = history.beginWrite(session, key, isDelete);
        Value value =
                isDelete
                        ? Tombstone.TOMBSTONE
                        : new Content(
                                "text/plain", Integer.toString(write.number()).getBytes(UTF_8));
        ReplicaCount w = kind == Quorum.Kind.SLOPPY ? ReplicaCount.Symbolic.QUORUM : null;
        PutRequest request =
                new PutRequest(
                        key(key), value, null, null, w, kind, TIMEOUT_MILLIS * VirtualTime.MILLI);
        String node = randomNode();
        if (fault == InjectedFault.DELETES_WITHOUT_READ && isDelete) {
            node =
                    TestRings.possibleReplicas(cluster.membership().ring(), key(key))
                            .getFirst()
                            .value();
            request =
                    request.withContext(
                            cluster.readLocal(node, key(key)).siblings().context(), null);
        }
        List<WriteOutcome> outcomes = new ArrayList<>();
        cluster.node(node).ordinaryKeys().put(request, outcomes::add);
        if (await(outcomes) instanceof WriteOutcome.Written) {
            history.recordAcknowledgement(session, write);
        }
    }
}
