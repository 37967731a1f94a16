package coterie.simulator.cluster;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.StateStore;
import coterie.cluster.membership.DiskRegistration;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.MetadataLogListener;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.consensus.member.DurableState;
import coterie.ring.NodeId;
import coterie.simulator.check.Rule;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * Runs the metadata log in a simulated process. The process's peers follow the cluster metadata, as
 * they do in the real transport.
 */
final class SimulatedMetadataLog implements MetadataLogListener {

    private final SimulatedCluster cluster;
    private final SimulatedProcess process;
    private final MetadataLog metadataLog;
    private final DiskRegistration registration;
    private ClusterMetadata state;

    /**
     * @param disk holds the machine's log state, which the store writes
     * @param environment the environment of the process's first shard
     */
    SimulatedMetadataLog(
            SimulatedCluster cluster,
            SimulatedProcess process,
            StateDisk disk,
            StateStore store,
            Environment environment) {
        this.cluster = cluster;
        this.process = process;
        // A crash may have left a save on the disk that was never reported as durable.
        DurableState storedState = cluster.logProtocol().decode(disk.read());
        cluster.metadataChecker().onSaved(process.self(), storedState);
        this.metadataLog =
                new MetadataLog(
                        cluster.logProtocol(),
                        process.self(),
                        storedState,
                        (state, onDurable) -> save(store, state, onDurable),
                        environment,
                        this);
        this.state = Objects.requireNonNull(metadataLog.state());
        this.registration =
                new DiskRegistration(
                        process.self(),
                        metadataLog,
                        environment,
                        cluster.scenario().seed() % 4 == 0 ? 5 : 3);
    }

    MetadataLog metadataLog() {
        return metadataLog;
    }

    /** Registers the machine's disk id in the cluster metadata. */
    DiskRegistration registration() {
        return registration;
    }

    /** The latest cluster metadata that this process knows. */
    ClusterMetadata state() {
        return state;
    }

    /** Whether connections to and from the node are allowed. */
    boolean acceptsPeer(NodeId node) {
        return state.addresses().containsKey(node);
    }

    boolean isFormerMember(NodeId node) {
        return state.membership().formerMembers().contains(node);
    }

    private void save(StateStore store, byte[] state, Runnable onDurable) {
        store.save(
                state,
                () -> {
                    cluster.metadataChecker()
                            .onSaved(process.self(), cluster.logProtocol().decode(state));
                    onDurable.run();
                });
    }

    @Override
    public void onMetadataChanged(ClusterMetadata metadata) {
        Set<NodeId> removedPeers = new TreeSet<>(state.addresses().keySet());
        state = metadata;
        cluster.metadataChecker().onPublished(process.self(), metadata);
        process.faults().ringFaults().onMetadata(metadata);
        removedPeers.removeAll(metadata.addresses().keySet());
        removedPeers.forEach(process::disconnectFrom);
    }

    @Override
    public boolean mayUpgrade() {
        return !cluster.isUpgradeHeld();
    }

    @Override
    public boolean mayMigrate() {
        return cluster.mayMigrate();
    }

    @Override
    public void recordEvent(Enum<?> event) {
        cluster.scheduler().trace(process.self() + " event", event.name());
    }

    @Override
    public void onUndecodable(String reason) {
        cluster.violations()
                .report(
                        Rule.NO_NODE_BREAKS,
                        process.self() + " cannot decode the metadata log: " + reason);
    }
}
