package coterie.cluster.migration;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.CommandResult;
import coterie.cluster.metadata.MetadataCodec;
import coterie.storage.binary.MalformedException;

/** Encodes, decodes and changes the cluster metadata of any version. */
public final class StoredMetadata {
    private StoredMetadata() {}

    /**
     * The first byte is the format, which also stores the cluster version. Old metadata therefore
     * keeps its old format until an upgrade has been agreed.
     */
    public static byte[] encode(ClusterMetadata state) {
        return state.needsMigration() ? OldFormats.encode(state) : MetadataCodec.encode(state);
    }

    /**
     * Decodes a snapshot of the metadata log.
     *
     * @throws MalformedException if the bytes are invalid or in a newer format
     */
    public static ClusterMetadata decode(byte[] bytes) throws MalformedException {
        return bytes.length > 0 && OldFormats.includes(bytes[0])
                ? OldFormats.decode(bytes)
                : MetadataCodec.decodeState(bytes);
    }

    public static CommandResult apply(ClusterMetadata state, Command command) {
        return state.needsMigration() ? OldCommands.apply(state, command) : state.apply(command);
    }

    /**
     * Returns the state with which a metadata log begins. An initial member that has lost its disk
     * creates it again, and then replays its cluster's log on it. It must therefore be the same in
     * every release.
     */
    public static ClusterMetadata atBootstrap(ClusterMetadata initial) {
        return OldCommands.copy(initial, initial.buckets(), initial.strong(), ClusterVersion.V0_1);
    }

    /**
     * Raises the version of a backup's metadata. No node has the restored log yet, so that needs no
     * agreement, unless it is the operator's decision.
     */
    public static ClusterMetadata atRestore(ClusterMetadata backedUp) {
        return backedUp.upgradedTo(
                backedUp.needsOperatorToUpgrade() ? ClusterVersion.V0_9 : ClusterVersion.PREVIOUS);
    }

    /** Whether the metadata may be that of a cluster which has never served. */
    public static boolean mayBeForming(ClusterMetadata state) {
        return !state.supports(ClusterVersion.V0_2);
    }
}
