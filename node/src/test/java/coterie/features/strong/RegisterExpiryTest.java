package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.registerRows;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.StrongRequest;
import coterie.cluster.register.Condition;
import coterie.cluster.shard.ExpiryLoop;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.StoredRegister;
import coterie.node.testkit.ScriptedCluster;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the expired value of a strong key is freed on every replica, despite failures. */
class RegisterExpiryTest {
    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(3);
    private final List<String> replicas = StrongScriptedCluster.primaries(cluster, "k");

    @BeforeEach
    void storeAValueThatExpires() {
        cluster.advanceMillis(3 * SweepScheduler.START_DELAY_NANOS / 1_000_000);
        cluster.grantClusterTime();
        long expiryMillis = cluster.node("n1").clusterMillis() + 1_000;
        StrongRequest.Change change =
                new StrongRequest.Change(
                        Condition.Always.ALWAYS,
                        RangeCluster.content("v").expiringAt(expiryMillis),
                        null);
        assertThat(StrongScriptedCluster.sendAndWait(cluster, replicas.getFirst(), "k", change))
                .isInstanceOf(StrongOutcome.Changed.class);
    }

    private boolean storesValue(String node) {
        return registerRows(cluster, node).stream()
                .anyMatch(entry ->
                        StoredRegister.decode(entry.row()).register().state().content() != null);
    }

    @Test
    void readThatFailsDoesNotStopLaterPasses() {
        cluster.setMessageFilter((_, message) -> !(message instanceof RegisterRequest<?>));
        cluster.advanceMillis(6 * ExpiryLoop.DELETION_DELAY_MILLIS);
        assertThat(storesValue(replicas.getLast())).isTrue();

        cluster.setMessageFilter((_, _) -> true);
        cluster.advanceMillis(3 * ExpiryLoop.DELETION_DELAY_MILLIS);

        assertThat(replicas).noneMatch(this::storesValue);
    }

    @Test
    void replicaThatMissedTheDeleteFreesItsOwnCopy() {
        String last = replicas.getLast();
        cluster.setMessageFilter((to, message) ->
                !(to.value().equals(last) && message instanceof RegisterRequest<?>));

        cluster.advanceMillis(3 * ExpiryLoop.DELETION_DELAY_MILLIS);

        assertThat(replicas).noneMatch(this::storesValue);
    }
}
