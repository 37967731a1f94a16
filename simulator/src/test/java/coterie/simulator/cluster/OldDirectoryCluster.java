package coterie.simulator.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.KeyWrite;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.WriteOptions;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.environment.Event;
import coterie.cluster.message.Message;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import coterie.cluster.testkit.VersionPlan;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.simulator.check.NamedValues;
import coterie.storage.testkit.SimulatedDisk;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The base of the tests that roll machines back to snapshots, in a cluster that purges soon. */
abstract class OldDirectoryCluster implements Interceptor {

    static final long MIN_AGE_MILLIS = 30_000;

    /** About as long as tombstones wait for their purge. */
    static final long PURGE_MILLIS = 6 * MIN_AGE_MILLIS;

    static final int KEYS = 12;
    static final Value VALUE = NamedValues.create("value", 0);

    interface Filter {
        boolean drops(NodeId from, NodeId to, Message message);
    }

    SimulatedCluster cluster;
    Filter filter = (_, _, _) -> false;

    @Override
    public boolean isCheckedByTest(Key key) {
        return true;
    }

    @Override
    public @Nullable Message alterOutgoing(NodeId from, NodeId to, Message message) {
        return filter.drops(from, to, message) ? null : message;
    }

    void start(long seed, int nodes) {
        RepairSettings repair = new RepairSettings(true, 10_000, MIN_AGE_MILLIS);
        Scenario scenario =
                SickNodeCheck.scenario(seed, nodes, LatencyModel.VARIED, PlantedFault.NONE)
                        .with(MembershipChurn.fixedRing(VersionPlan.LATEST))
                        .with(new Scenario.RepairConfig(HintSettings.DEFAULT, 1 << 30, repair, 0));
        cluster = SickNodeCheck.startCluster(scenario, new SplittableRandom(seed), this);
    }

    void advance(long millis) {
        cluster.scheduler().time().advanceMillis(millis);
        assertThat(cluster.violations().toList()).isEmpty();
    }

    int count(Event event) {
        return cluster.eventCounts().getOrDefault(event, 0);
    }

    static List<Key> keys(String bucket) {
        return IntStream.range(0, KEYS)
                .mapToObj(i -> Key.of(bucket, ("k" + i).getBytes(UTF_8)))
                .toList();
    }

    void write(String bucket, Value value) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        WriteOptions overwrite = WriteOptions.DEFAULT.withOverwrite(true);
        for (Key key : keys(bucket)) {
            KeyWrite store = new KeyWrite.Store(value);
            cluster.processes()
                    .getFirst()
                    .node()
                    .ordinaryKeys()
                    .put(
                            new PutRequest(
                                    key,
                                    store,
                                    null,
                                    null,
                                    overwrite,
                                    SteadyLoad.TIMEOUT_NANOS,
                                    null),
                            outcomes::add);
        }
        advance(2_000);
        assertThat(outcomes).hasSize(KEYS).allMatch(WriteOutcome.Written.class::isInstance);
    }

    /** Returns the action that rolls the machine back to this moment, and leaves it down. */
    Runnable snapshot(Machine machine) {
        List<SimulatedDisk> disks = machine.disks().copyAll();
        byte[] history = machine.runHistoryDisk().read();
        StateDisk log = new StateDisk(Objects.requireNonNull(machine.metadataLogDisk()).read());
        return () -> {
            machine.crash();
            machine.restore(disks, history);
            machine.setMetadataLogDisk(log);
            cluster.metadataChecker().resetProgress(machine.id());
        };
    }

    /** Reads through every node, the starting one too, so that read repair has its chance. */
    void readFor(String bucket, long millis) {
        for (long elapsed = 0; elapsed < millis; elapsed += 500) {
            for (SimulatedProcess process : cluster.processes()) {
                for (Key key : keys(bucket)) {
                    process.node()
                            .ordinaryKeys()
                            .get(
                                    new GetRequest(
                                            key, null, null, null, null, SteadyLoad.TIMEOUT_NANOS),
                                    _ -> {});
                }
            }
            advance(500);
        }
    }

    long valuesInService(String bucket) {
        return cluster.machines().stream()
                .filter(other -> !other.isRetired())
                .flatMap(other -> keys(bucket).stream().map(other::durableRecord))
                .filter(lookup -> !lookup.siblings().isAbsent())
                .count();
    }
}
