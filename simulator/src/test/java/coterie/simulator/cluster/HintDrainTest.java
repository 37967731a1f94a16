package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.testkit.VersionPlan;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.WriteRequest;
import coterie.simulator.check.MetadataLogChecker;
import coterie.simulator.check.NamedValues;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The migration that makes buckets strict, while a write is on one primary and in a hint. */
class HintDrainTest {
    private final FourNodeCluster cluster =
            new FourNodeCluster(
                    ExpiryFault.NONE,
                    Scenario.RepairConfig.DEFAULT,
                    MembershipChurn.fixedRing(new VersionPlan(ClusterVersion.PREVIOUS, false)));

    private Object write(String name, Quorum.@Nullable Kind kind) {
        PutRequest put =
                new PutRequest(
                        KEY, NamedValues.create(name, 0), null, null, null, kind, TIMEOUT_NANOS);
        return cluster.sendAndAwait(
                listener -> cluster.node(0).ordinaryKeys().put(put, listener::accept));
    }

    /** Restarts all nodes with metadata of version 0.9. */
    private void migrate() {
        cluster.machines.forEach(Machine::crash);
        OldLogs logs = new OldLogs(cluster.simulation);
        logs.convertTo(ClusterVersion.V0_9);
        MetadataLogChecker checker = cluster.simulation.metadataChecker();
        for (Machine machine : cluster.machines) {
            logs.replace(machine, checker.snapshotAt(checker.latestSlot()));
        }
        cluster.machines.forEach(Machine::start);
        cluster.simulation.upgrade();
    }

    /** Keeps records away from the second and the third primary. */
    private void blockTwoPrimaries() {
        cluster.interceptor.dropFilter =
                (to, message) ->
                        (message instanceof WriteRequest || message instanceof RepairRequest)
                                && (to.equals(cluster.node(1).self())
                                        || to.equals(cluster.node(2).self())
                                        || message instanceof RepairRequest);
    }

    @Test
    void upgradeIsFinalOnlyOnceStrictReadsFindTheWritesOfFallbacks() {
        blockTwoPrimaries();
        assertThat(write("hinted", Quorum.Kind.SLOPPY)).isInstanceOf(WriteOutcome.Written.class);

        migrate();
        cluster.advanceMillis(60_000);

        assertThat(cluster.node(0).metadata().version()).isEqualTo(ClusterVersion.LATEST);
        assertThat(cluster.node(0).metadata().isUpgradeFinal()).isFalse();
        assertThat(cluster.node(0).metadata().bucket(KEY.bucket()).kind())
                .isEqualTo(Quorum.Kind.SLOPPY);

        cluster.interceptor.dropFilter = (_, _) -> false;
        for (int step = 0; step < 12_000 && !cluster.node(1).metadata().isUpgradeFinal(); step++) {
            cluster.advanceMillis(10);
        }
        cluster.machines.getFirst().crash();

        assertThat(cluster.node(1).metadata().bucket(KEY.bucket()).kind())
                .isEqualTo(Quorum.Kind.STRICT);
        GetRequest get = new GetRequest(KEY, null, null, null, null, TIMEOUT_NANOS);
        assertThat(
                        cluster.sendAndAwait(listener ->
                                cluster.node(1).ordinaryKeys().get(get, listener::accept)))
                .isInstanceOfSatisfying(
                        ReadOutcome.Read.class,
                        read -> assertThat(read.siblings().values()).hasSize(1));
    }

    @Test
    void fallbacksAcknowledgeNothingWhileHintsAreDrained() {
        blockTwoPrimaries();
        assertThat(write("before", Quorum.Kind.SLOPPY)).isInstanceOf(WriteOutcome.Written.class);

        migrate();
        cluster.advanceMillis(20_000);

        assertThat(cluster.node(0).metadata().isDrainingHints()).isTrue();
        assertThat(write("meanwhile", null)).isInstanceOf(Failure.QuorumNotMet.class);
    }

    @Test
    void drainWaitsForAMemberThatIsDownAndMayHaveHints() {
        migrate();
        cluster.machines.getLast().crash();
        cluster.advanceMillis(30_000);
        assertThat(cluster.node(0).metadata().isDrainingHints()).isTrue();

        cluster.machines.getLast().start();
        cluster.advanceMillis(30_000);

        assertThat(cluster.node(0).metadata().isUpgradeFinal()).isTrue();
    }
}
