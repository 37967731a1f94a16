package coterie.simulator.cluster;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.migration.StoredMetadata;
import coterie.consensus.Snapshot;
import coterie.consensus.member.DurableState;
import coterie.consensus.member.VoterState;
import coterie.ring.ClusterId;
import coterie.storage.binary.MalformedException;
import java.util.Objects;
import java.util.TreeMap;

/** Gives a stopped cluster the metadata logs of a version at which this build cannot serve. */
record OldLogs(SimulatedCluster cluster) {

    /** Converts the checker's history, whose snapshots can then replace the nodes' logs. */
    void convertTo(ClusterVersion version) {
        cluster.metadataChecker().convertMetadata(metadata -> convert(metadata, version));
    }

    void replace(Machine machine, Snapshot snapshot) {
        DurableState before = stored(machine);
        DurableState after =
                new DurableState(
                        before.incarnation(),
                        before.enrolled(),
                        before.firstIncarnations(),
                        VoterState.None.NONE,
                        snapshot,
                        new TreeMap<>());
        machine.setMetadataLogDisk(new StateDisk(cluster.logProtocol().encode(after)));
    }

    /** Returns the metadata without the parts that the version's format lacks. */
    private ClusterMetadata convert(ClusterMetadata metadata, ClusterVersion version) {
        ClusterMetadata old = StoredMetadata.atBootstrap(metadata);
        if (version.isAtLeast(ClusterVersion.V0_2)) {
            // The stored metadata has version 0.2 only if it uses one of its features.
            ClusterId id =
                    ClusterId.of(cluster.scenario().nodes(), cluster.partitioner().partitions());
            old = StoredMetadata.apply(old, new Command.Identify(id)).state();
        }
        try {
            return StoredMetadata.decode(StoredMetadata.encode(old.upgradedTo(version)));
        } catch (MalformedException malformed) {
            throw new AssertionError(malformed);
        }
    }

    DurableState stored(Machine machine) {
        return cluster.logProtocol()
                .decode(Objects.requireNonNull(machine.metadataLogDisk()).read());
    }
}
