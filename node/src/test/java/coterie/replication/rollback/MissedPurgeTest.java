package coterie.replication.rollback;

import static coterie.node.testkit.ScriptedCluster.id;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.testkit.TestRings;
import coterie.node.testkit.ScriptedCluster;
import coterie.node.testkit.ScriptedCluster.DirectoryCopy;
import coterie.replication.repair.RepairReply;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Slot;
import coterie.storage.update.StoreHint;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Follows each input of the {@link ReturnCheck} from a tombstone, hint or ring to the verdict. */
class MissedPurgeTest {

    private static final long YEAR_MILLIS = 365 * 86_400_000L;
    private static final Key KEY = Key.of("b", new byte[] {1});
    private static final Siblings VALUE = write(1, new Content("text/plain", new byte[1]));
    private static final Siblings DELETED =
            VALUE.write(VALUE.context(), new Sibling(dot(2), 2, Tombstone.TOMBSTONE));

    private final ScriptedCluster cluster = new ScriptedCluster(3, 1);
    private final List<String> nodes = new ArrayList<>(List.of("n1", "n2", "n3"));
    private final List<Refusal> refusals = new ArrayList<>();
    private int otherWrites;

    private static Dot dot(long counter) {
        return new Dot(new Actor(3, 1), counter);
    }

    private static Siblings write(long counter, Value value) {
        return Siblings.NONE.write(CausalContext.EMPTY, new Sibling(dot(counter), counter, value));
    }

    @BeforeEach
    void storeTheValue() {
        cluster.advanceMillis(10_000);
        storeOn(nodes, VALUE);
        work();
    }

    private void storeOn(List<String> replicas, Siblings siblings) {
        replicas.forEach(node -> cluster.store(node, KEY, siblings, 3));
    }

    /** Every node writes, so that it saves a checkpoint, which the others witness. */
    private void work() {
        Key other = Key.of("other", new byte[] {(byte) ++otherWrites});
        nodes.forEach(node -> cluster.store(node, other, VALUE, 9));
        cluster.advanceMillis(12_000);
    }

    private void repair() {
        nodes.forEach(node -> cluster.node(node).repair().startRound(_ -> {}));
        cluster.advanceMillis(10_000);
    }

    private void purge() {
        long before = cluster.count(Event.TOMBSTONE_PURGED);
        for (int round = 0; cluster.count(Event.TOMBSTONE_PURGED) < before + 3; round++) {
            assertThat(round).as("rounds until the purge").isLessThan(20);
            repair();
        }
        work();
    }

    private DirectoryCopy copyBeforeAPurge(String node) {
        DirectoryCopy copy = cluster.copyDirectory(node);
        storeOn(nodes, DELETED);
        purge();
        return copy;
    }

    /** Returns whether the node was refused, in which case it has exited. */
    private boolean isRefusedAtStart(String node) {
        refusals.clear();
        cluster.start(node);
        cluster.node(node).setRefusalListener(refusals::add);
        cluster.advanceMillis(8_000);
        if (!refusals.isEmpty()) {
            assertThat(cluster.node(node).mayShareRecordsWith(id("n9"))).isFalse();
            cluster.crash(node);
        }
        return !refusals.isEmpty();
    }

    private boolean isRefused(String node, DirectoryCopy copy) {
        cluster.crash(node);
        cluster.restoreDirectory(node, copy);
        return isRefusedAtStart(node);
    }

    private void replaceDisk(String node) {
        cluster.crash(node);
        cluster.wipe(node);
        cluster.start(node);
        cluster.advanceMillis(5_000);
    }

    @Test
    void copyFromBeforeAPurgedDeleteIsRefused() {
        assertThat(isRefused("n1", copyBeforeAPurge("n1"))).isTrue();
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isZero();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, YEAR_MILLIS})
    void copyWithThePurgedTombstoneServesHoweverLateThePurge(long clockJumpMillis) {
        storeOn(nodes, DELETED);
        work();
        DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.jumpWallClocks(clockJumpMillis);
        // The others adopt the wall clock with which it starts.
        cluster.stop("n2");
        cluster.start("n2");
        cluster.advanceMillis(120_000);
        purge();

        assertThat(isRefused("n1", copy)).isFalse();
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isOne();
    }

    @Test
    void clocksThatWereSetBackHideNoPurge() {
        DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.jumpWallClocks(-YEAR_MILLIS);
        storeOn(nodes, DELETED);
        purge();

        assertThat(isRefused("n1", copy)).isTrue();
    }

    /** The first replica proposes the purge, and the others reply to it. */
    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3"})
    void copyThatHadMissedTheDeleteIsRefused(String late) {
        storeOn(nodes.stream().filter(node -> !node.equals(late)).toList(), DELETED);
        work();
        DirectoryCopy copy = cluster.copyDirectory(late);
        work();
        // Otherwise its own reports would spread the watermark.
        cluster.setMessageFilter((_, message) -> !(message instanceof RollbackMessage));
        purge();
        cluster.crash(late);
        cluster.advanceMillis(100);
        cluster.setMessageFilter((_, _) -> true);
        cluster.restoreDirectory(late, copy);

        assertThat(isRefusedAtStart(late)).isTrue();
    }

    @Test
    void replicaThatNamesNoTimeMayHaveStoredTheTombstoneLate() {
        String late = nodes.getLast();
        storeOn(nodes, DELETED);
        work();
        DirectoryCopy copy = cluster.copyDirectory(late);
        cluster.setMessageFilter((to, message) -> {
            if (message instanceof RepairReply.Collected reply
                    && !reply.storedAtMillis().isEmpty()) {
                cluster.node(to.value())
                        .peerListener()
                        .onMessage(
                                cluster.senderOf(message),
                                new RepairReply.Collected(
                                        reply.id(), reply.epoch(), reply.indexes(), List.of()));
                return false;
            }
            return true;
        });
        purge();

        assertThat(isRefused(late, copy)).isTrue();
    }

    @Test
    void newDiskIsNoEvidence() {
        DirectoryCopy copy = cluster.copyDirectory("n1");
        work();
        cluster.jumpWallClocks(YEAR_MILLIS);
        replaceDisk("n2");

        assertThat(isRefused("n1", copy)).isFalse();
        assertThat(cluster.count(Event.DATA_DIRECTORY_ROLLED_BACK)).isPositive();
    }

    @Test
    void newDisksLearnOfEarlierPurgesAndKeepThem() {
        DirectoryCopy copy = copyBeforeAPurge("n1");
        replaceDisk("n2");
        replaceDisk("n3");
        work();
        cluster.crash("n1");
        cluster.crash("n2");
        cluster.crash("n3");
        cluster.start("n2");
        cluster.start("n3");
        cluster.restoreDirectory("n1", copy);

        assertThat(isRefusedAtStart("n1")).isTrue();
    }

    @Test
    void refusalIsRepeatedAndWaitsForAllMembers() {
        DirectoryCopy other = cluster.copyDirectory("n2");
        assertThat(isRefused("n1", copyBeforeAPurge("n1"))).isTrue();
        assertThat(isRefusedAtStart("n1")).isTrue();
        cluster.crash("n3");

        assertThat(isRefused("n2", other)).isFalse();
        assertThat(isRefusedAtStart("n1")).isFalse();

        assertThat(cluster.node("n1").rollbackGuard().isStillRefused()).isTrue();
        assertThat(cluster.node("n1").membersAwaitedForRollbackCheck()).containsExactly(id("n3"));
        assertThat(cluster.node("n1").mayShareRecordsWith(id("n2"))).isFalse();
        cluster.start("n3");
        cluster.advanceMillis(2_000);
        assertThat(refusals).as("of n1 and n2").hasSize(2);
    }

    @Test
    void refusalEndsOnceTheOthersAreRolledBackToo() {
        DirectoryCopy second = cluster.copyDirectory("n2");
        DirectoryCopy third = cluster.copyDirectory("n3");
        assertThat(isRefused("n1", copyBeforeAPurge("n1"))).isTrue();
        cluster.crash("n3");
        assertThat(isRefused("n2", second)).isFalse();
        cluster.restoreDirectory("n3", third);
        assertThat(isRefusedAtStart("n3")).isFalse();

        assertThat(isRefusedAtStart("n1")).isFalse();

        assertThat(cluster.node("n1").isRollbackCheckDone()).isTrue();
        assertThat(cluster.node("n2").rollbackGuard().watermark().millis()).isZero();
        cluster.crash("n3");
        cluster.crash("n1");
        assertThat(isRefusedAtStart("n1")).isFalse();
        assertThat(cluster.node("n1").isRollbackCheckDone()).as("after a restart").isTrue();
    }

    @Test
    void lateRefusalIsRememberedAlthoughTheDirectoryHadServed() {
        DirectoryCopy other = cluster.copyDirectory("n2");
        DirectoryCopy copy = copyBeforeAPurge("n1");
        cluster.crash("n3");
        cluster.crash("n1");
        assertThat(isRefused("n2", other)).isFalse();
        cluster.restoreDirectory("n1", copy);
        assertThat(isRefusedAtStart("n1")).isFalse();
        cluster.advanceMillis(12_000);

        cluster.start("n3");
        cluster.advanceMillis(2_000);

        assertThat(refusals).as("of n1 and n2").hasSize(2);
        cluster.crash("n1");
        assertThat(isRefusedAtStart("n1")).isTrue();
    }

    @Test
    void copyThatRanAloneIsStillRefused() {
        DirectoryCopy copy = copyBeforeAPurge("n1");
        cluster.isolate("n1");
        assertThat(isRefused("n1", copy)).isFalse();
        work();
        cluster.reconnect("n1");
        cluster.crash("n1");

        assertThat(isRefusedAtStart("n1")).isTrue();
    }

    @Test
    void acceptanceIsRecordedAndCoversOnlyTheNamedCopy() {
        DirectoryCopy older = cluster.copyDirectory("n1");
        work();
        assertThat(isRefused("n1", copyBeforeAPurge("n1"))).isTrue();
        long copyId = ((Refusal.MissedPurge) refusals.getFirst()).copyId();

        cluster.acceptOldCopy("n1", copyId);

        assertThat(isRefusedAtStart("n1")).isFalse();
        assertThat(cluster.count(Event.OLD_COPY_ACCEPTED)).isOne();
        repair();
        assertThat(cluster.readLocal("n2", KEY).siblings()).isEqualTo(VALUE);
        cluster.crash("n1");
        assertThat(isRefusedAtStart("n1")).isFalse();
        assertThat(cluster.count(Event.OLD_COPY_ACCEPTED)).isOne();
        assertThat(cluster.node("n1").rollbackGuard().acceptance().copyId()).isEqualTo(copyId);
        assertThat(isRefused("n1", older)).isTrue();
    }

    private void storeHintForN3() {
        cluster.update(
                "n1",
                new Slot.Hint(id("n3"), KEY),
                new StoreHint(new ReplicatedRecord(VALUE, 3), false));
    }

    /** The shard with the hint may open only after the check. */
    @Test
    void historyIsAsOldAsTheOldestHint() {
        cluster.isolate("n3");
        storeHintForN3();
        storeOn(nodes, DELETED);
        work();
        work();
        byte[] historyWithHint = cluster.copyDirectory("n1").runHistory();
        cluster.reconnect("n3");
        purge();

        assertThat(isRefused("n1", new DirectoryCopy(cluster.disk("n1").copy(), historyWithHint)))
                .isTrue();
    }

    @Test
    void hintThatIsNewerThanTheHistoryCanHoldAValueDeletedBeforeIt() {
        cluster.isolate("n3");
        storeOn(nodes, DELETED);
        cluster.advanceMillis(100);
        // Makes n1 save its history.
        cluster.stop("n2");
        cluster.start("n2");
        cluster.advanceMillis(100);
        storeHintForN3();
        DirectoryCopy copy = cluster.copyDirectory("n1");
        cluster.reconnect("n3");
        purge();

        assertThat(isRefused("n1", copy)).isTrue();
    }

    private void joinForAWhile() {
        cluster.join("m1");
        cluster.start("m1");
        nodes.add("m1");
        cluster.allowTransfers();
        work();
    }

    private void finishTheChange() {
        cluster.advanceRingChange();
        cluster.advanceMillis(5_000);
        cluster.advanceRingChange();
        cluster.advanceMillis(20_000);
        for (NodeId node : List.copyOf(cluster.membership().pendingDrops().keySet())) {
            cluster.confirmDropped(node.value());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"m1", "n1", "n2", "n3"})
    void longJoinIsNoEvidence(String node) {
        joinForAWhile();
        List<String> replicas = new ArrayList<>(List.of("n1", "n2", "n3"));
        if (TestRings.primaries(cluster.targetRing(), KEY, 3).contains(id("m1"))) {
            replicas.add("m1");
        }
        storeOn(replicas, DELETED);
        work();
        repair();
        work();
        DirectoryCopy copy = cluster.copyDirectory(node);
        finishTheChange();
        purge();

        assertThat(isRefused(node, copy)).isFalse();
    }

    @Test
    void copyThatMissedADeleteBeforeItsHandoverIsRefused() {
        cluster.join("m1");
        cluster.start("m1");
        nodes.add("m1");
        List<String> future =
                TestRings.primaries(cluster.targetRing(), KEY, 3).stream()
                        .map(NodeId::value)
                        .toList();
        assertThat(future).contains("m1");
        String giver =
                nodes.stream().filter(node -> !future.contains(node)).findAny().orElseThrow();
        cluster.allowTransfers();
        repair();
        storeOn(future, DELETED);
        work();
        work();
        DirectoryCopy copy = cluster.copyDirectory(giver);
        finishTheChange();
        purge();

        assertThat(isRefused(giver, copy)).isTrue();
    }
}
