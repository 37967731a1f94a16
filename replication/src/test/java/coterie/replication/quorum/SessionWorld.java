package coterie.replication.quorum;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.BucketProperties;
import coterie.replication.api.BucketProperties.Conflict;
import coterie.replication.api.GetRequest;
import coterie.replication.api.PutRequest;
import coterie.replication.api.Quorum;
import coterie.replication.api.ReadOutcome;
import coterie.replication.api.ReplicaCount;
import coterie.replication.api.WriteOutcome;
import coterie.replication.membership.metadata.Command;
import coterie.replication.testkit.ScriptedCluster;
import coterie.replication.transport.message.Message;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.RepairRequest;
import coterie.replication.transport.message.WriteRequest;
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
 * Sessions that wander over five whole nodes, through lost messages, cuts, crashes, a lost disk, a
 * join and changes of n.
 */
final class SessionWorld {

    /**
     * Mistakes that the checker has to find. They are built in by weaker requests, or by forged
     * replies.
     */
    enum Mistake {
        NONE,
        READS_FEW,
        WRITES_FEW,
        STAND_INS_READ,
        STAND_INS_WRITE,
        COUNTS_TWICE,
        NO_WRITE_BACK,
        ANSWERS_FIRST,
        COUNTS_UNSYNCED,
        UNVERIFIED_COUNTS,
        WRITES_UNSEEN,
        N_DIFFERS
    }

    private static final List<String> NODES = List.of("n1", "n2", "n3", "n4", "n5");
    private static final int SESSIONS = 2;
    private static final int KEYS = 4;
    private static final int REQUESTS = 150;
    private static final int TIMEOUT_MILLIS = 60;

    private final ScriptedCluster troupe = new ScriptedCluster(NODES.size(), 4);
    private final SessionHistory history = new SessionHistory();
    private final SplittableRandom random;
    private final Mistake mistake;
    private final boolean losesADisk;
    private final Set<String> cutOff = new TreeSet<>();
    private boolean hasLostADisk;
    private boolean isReading;
    private boolean repairs;

    SessionWorld(long seed, Mistake mistake) {
        this.random = new SplittableRandom(seed);
        this.mistake = mistake;
        this.losesADisk = random.nextBoolean();
    }

    SessionHistory run() {
        troupe.agree(new Command.SetStrongCopies(3));
        setN(3);
        troupe.pass(2_000);
        troupe.onArrival(this::arrives);
        for (int i = 0; i < REQUESTS; i++) {
            trouble();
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

    private String anyNode() {
        return NODES.get(random.nextInt(NODES.size()));
    }

    /** Each session has a key where siblings are kept, and one where the last write wins. */
    private static Key key(int key) {
        return Key.of(
                (key < SESSIONS ? Conflict.SIBLINGS : Conflict.LAST_WRITE_WINS).name(),
                new byte[] {(byte) key});
    }

    private void setN(int n) {
        for (Conflict conflict : Conflict.values()) {
            BucketProperties weak =
                    new BucketProperties(
                            n,
                            ReplicaCount.Word.ONE,
                            ReplicaCount.Word.ONE,
                            Quorum.Kind.SLOPPY,
                            conflict);
            troupe.agree(
                    new Command.SetBucket(conflict.name(), weak, mistake == Mistake.N_DIFFERS));
        }
    }

    private void trouble() {
        String node = anyNode();
        switch (random.nextInt(30)) {
            case 0 -> setN(random.nextInt(1, NODES.size() + 1));
            case 1, 2, 3 -> {
                if (cutOff.size() < 2 && cutOff.add(node)) {
                    troupe.silence(node);
                }
            }
            case 4, 5, 6 -> heal();
            case 7, 8 -> restart(List.of(node), losesADisk && !hasLostADisk);
            case 9 -> restart(NODES, false);
            // Hints and anti-entropy mostly get nowhere, or they would hide every mistake.
            case 10, 11, 12 -> repairs = random.nextInt(4) == 0;
            case 13 -> changeRing();
            default -> {}
        }
    }

    /** Lets a sixth node join, one step at a time, so that requests meet each step. */
    private void changeRing() {
        heal();
        if (troupe.membership().undertaking() != null) {
            troupe.onArrival((_, _) -> true);
            troupe.allMayFetch();
            for (int turn = 0; turn < 100 && troupe.fetchesLeft() > 0; turn++) {
                troupe.pass(50);
            }
            troupe.onArrival(this::arrives);
            if (troupe.fetchesLeft() == 0) {
                troupe.advance();
            }
        } else if (troupe.membership().epoch().equals(Epoch.FIRST)) {
            troupe.join("n6");
            troupe.start("n6");
        }
    }

    private void heal() {
        cutOff.forEach(troupe::endSilence);
        cutOff.clear();
    }

    private void restart(List<String> nodes, boolean isEmpty) {
        heal();
        nodes.forEach(troupe::crash);
        if (isEmpty) {
            hasLostADisk = true;
            nodes.forEach(troupe::wipe);
        }
        nodes.forEach(troupe::start);
        troupe.pass(20);
    }

    private boolean arrives(NodeId to, Message message) {
        boolean isLost = random.nextInt(5) == 0;
        return switch (message) {
            case WriteRequest.Replicate replicate -> {
                if (isAcknowledgedAtOnce(isLost) && !troupe.senderOf(message).equals(to)) {
                    troupe.node(troupe.senderOf(message).value())
                            .peerListener()
                            .received(to, new PeerReply.Stored(replicate.id(), replicate.epoch()));
                }
                yield !isLost && !(isReading && mistake == Mistake.NO_WRITE_BACK);
            }
            case PeerReply.ReadReply held when mistake == Mistake.UNVERIFIED_COUNTS -> {
                troupe.node(to.value())
                        .peerListener()
                        .received(
                                troupe.senderOf(message),
                                new PeerReply.ReadReply(
                                        held.id(), held.epoch(), held.record(), true));
                yield false;
            }
            case WriteRequest.Deliver _, RepairRequest<?> _ -> repairs;
            default -> true;
        };
    }

    private boolean isAcknowledgedAtOnce(boolean isLost) {
        return switch (mistake) {
            case COUNTS_TWICE -> isLost && !isReading;
            case COUNTS_UNSYNCED -> !isLost && !isReading;
            case NO_WRITE_BACK, ANSWERS_FIRST -> isReading;
            default -> false;
        };
    }

    private <T> T await(List<T> outcomes) {
        for (int millis = 0; outcomes.isEmpty() && millis <= TIMEOUT_MILLIS; millis++) {
            troupe.pass(1);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    private Quorum.Kind kind(Mistake few, Mistake standIns) {
        return mistake == few
                ? Quorum.Kind.STRICT
                : mistake == standIns ? Quorum.Kind.SLOPPY : Quorum.Kind.SESSION;
    }

    private void read(int session, int key) {
        Quorum.Kind kind = kind(Mistake.READS_FEW, Mistake.STAND_INS_READ);
        ReplicaCount r = kind == Quorum.Kind.SLOPPY ? ReplicaCount.Word.QUORUM : null;
        List<ReadOutcome> outcomes = new ArrayList<>();
        troupe.node(anyNode())
                .ordinaryKeys()
                .get(
                        new GetRequest(
                                key(key), null, null, r, kind, TIMEOUT_MILLIS * VirtualTime.MILLI),
                        outcomes::add);
        if (await(outcomes) instanceof ReadOutcome.Read read) {
            history.read(
                    session,
                    key,
                    read.siblings().values().stream()
                            .mapToInt(one ->
                                    one.value() instanceof Content content
                                            ? Integer.parseInt(new String(content.bytes(), UTF_8))
                                            : 0)
                            .max()
                            .orElse(0));
        }
    }

    private void write(int session, int key) {
        Quorum.Kind kind = kind(Mistake.WRITES_FEW, Mistake.STAND_INS_WRITE);
        // A weaker write does not read first either, and its deletes would show that instead.
        boolean isDelete = random.nextInt(5) == 0 && kind == Quorum.Kind.SESSION;
        SessionHistory.Write write = history.write(session, key, isDelete);
        Value value =
                isDelete
                        ? Tombstone.TOMBSTONE
                        : new Content(
                                "text/plain", Integer.toString(write.number()).getBytes(UTF_8));
        ReplicaCount w = kind == Quorum.Kind.SLOPPY ? ReplicaCount.Word.QUORUM : null;
        PutRequest request =
                new PutRequest(
                        key(key), value, null, null, w, kind, TIMEOUT_MILLIS * VirtualTime.MILLI);
        String node = anyNode();
        if (mistake == Mistake.WRITES_UNSEEN && isDelete) {
            node = ScriptedCluster.list(troupe.membership().ring(), key(key)).getFirst().value();
            request = request.having(troupe.held(node, key(key)).siblings().context(), null);
        }
        List<WriteOutcome> outcomes = new ArrayList<>();
        troupe.node(node).ordinaryKeys().put(request, outcomes::add);
        if (await(outcomes) instanceof WriteOutcome.Written) {
            history.acknowledged(session, write);
        }
    }
}
