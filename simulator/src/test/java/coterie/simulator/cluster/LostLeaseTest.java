package coterie.simulator.cluster;

import static coterie.simulator.cluster.FourNodeCluster.KEY;
import static coterie.simulator.cluster.FourNodeCluster.TIMEOUT_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure;
import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.membership.ClockStatus;
import coterie.cluster.message.LeaseGrant;
import coterie.cluster.metadata.Command;
import coterie.replication.repair.RepairRequest;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import coterie.simulator.check.NamedValues;
import coterie.storage.scan.KeyRange;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When ring leases expire, and what a node does without one. */
class LostLeaseTest {

    @Test
    void shortLeasesOutlastTheDepartureOfTheLeader() {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        NodeId leader = cluster.node(0).metadataLog().leader();
        Command leave = new Command.Begin(new RingChange.Leave(leader, false), null);
        cluster.node(0).propose(leave, TIMEOUT_NANOS, _ -> {});

        for (int step = 0; step < 1_000; step++) {
            cluster.advanceMillis(20);
            assertThat(cluster.simulation.processes())
                    .allMatch(process ->
                            process.self().equals(leader)
                                    || process.node().hasLease(process.clockNanos()));
        }
        assertThat(cluster.simulation.nodes()).doesNotContain(leader);
    }

    @Test
    void requestsThroughANodeThatWasPausedWaitForItsNewLease() {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        for (int node = 0; node < cluster.machines.size(); node++) {
            cluster.machines.get(node).process().suspend(15_000 * Scenario.MILLIS);
            cluster.advanceMillis(15_000);

            cluster.put(node, NamedValues.create("v" + node, 0), null, 2);
            cluster.advanceMillis(5_000);
        }
    }

    @Test
    void nodeWithoutALeaseNamesTheVotersThatItCannotReach() {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        List<NodeId> others =
                cluster.node(0).metadataLog().voters().stream()
                        .filter(voter -> !voter.equals(cluster.node(0).self()))
                        .toList();
        others.forEach(voter -> cluster.simulation.machine(voter).crash());
        cluster.advanceMillis(15_000);

        ListRequest list = new ListRequest(KEY.bucket(), new byte[0], null, 10, TIMEOUT_NANOS);
        Object outcome =
                cluster.sendAndAwait(
                        listener -> cluster.node(0).ordinaryKeys().list(list, listener::accept));

        assertThat(outcome).isEqualTo(new Failure.NoLease(cluster.node(0).self(), others));
    }

    /** Missing or stale cluster time makes the verdict degraded. */
    @Test
    void votersThatCannotVoteAreReportedOnceTheyAreAMajority() {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        List<Machine> wiped =
                cluster.node(0).metadataLog().voters().stream()
                        .limit(2)
                        .map(cluster.simulation::machine)
                        .toList();
        wiped.forEach(Machine::crash);
        for (Machine machine : wiped) {
            machine.wipe(IntStream.range(0, machine.shardCount()).boxed().toList());
            machine.start();
        }
        cluster.advanceMillis(10_000);

        for (int node = 0; node < cluster.machines.size(); node++) {
            ClockStatus status = cluster.node(node).clockStatus();
            assertThat(
                            wiped.contains(cluster.machines.get(node))
                                    ? status.missing()
                                    : status.stale())
                    .isTrue();
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"SLOPPY", "STRICT"})
    void aRangeReadNeedsALeaseOnlyInAStrictBucket(Quorum.Kind kind) {
        FourNodeCluster cluster = new FourNodeCluster(ExpiryFault.NONE);
        Command setBucket =
                new Command.SetBucket(
                        KEY.bucket(),
                        new BucketProperties(
                                3,
                                ReplicaCount.Symbolic.ALL,
                                ReplicaCount.Symbolic.ALL,
                                kind,
                                BucketProperties.Conflict.SIBLINGS));
        cluster.sendAndAwait(
                listener -> cluster.node(0).propose(setBucket, TIMEOUT_NANOS, listener::accept));
        // The replicas differ, so the range read also needs a single-key read with read repair.
        cluster.dropWritesTo(2);
        cluster.put(0, NamedValues.create("a", 0), null, 2);
        cluster.interceptor.dropFilter =
                (_, message) -> message instanceof LeaseGrant || message instanceof RepairRequest;
        cluster.advanceMillis(15_000);
        assertThat(cluster.storedSiblings(2).isAbsent()).isTrue();
        KeyRange range =
                new KeyRange(
                        KEY.bucket(),
                        cluster.simulation.partitioner().of(KEY),
                        new byte[0],
                        null,
                        null,
                        false);

        Object outcome =
                cluster.sendAndAwait(listener ->
                        cluster.node(0)
                                .ordinaryKeys()
                                .range(
                                        new RangeRequest(range, 9, 999, null, TIMEOUT_NANOS),
                                        listener::accept));

        if (kind == Quorum.Kind.STRICT) {
            assertThat(outcome).isInstanceOf(Failure.NoLease.class);
        } else {
            assertThat(outcome)
                    .isInstanceOfSatisfying(
                            RangeOutcome.Page.class, page -> assertThat(page.entries()).hasSize(1));
        }
    }
}
