package coterie.cluster.migration;

import static coterie.cluster.metadata.MetadataExamples.initialMetadata;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.storage.binary.MalformedException;

/** Creates the metadata of cluster versions before 0.10. */
public final class OldMetadata {
    private OldMetadata() {}

    /** The same members and buckets at an older version. */
    public static ClusterMetadata at(ClusterVersion version, ClusterMetadata state) {
        return OldCommands.copy(state, state.buckets(), state.strong(), version);
    }

    static ClusterMetadata bootstrapped(int members, int partitions) {
        return StoredMetadata.atBootstrap(initialMetadata(members, partitions));
    }

    /** Applies the commands, and passes every state through the codec. */
    static ClusterMetadata after(ClusterMetadata initial, Command... commands) {
        ClusterMetadata state = initial;
        for (Command command : commands) {
            state = StoredMetadata.apply(state, command).state();
            try {
                assertThat(StoredMetadata.decode(StoredMetadata.encode(state))).isEqualTo(state);
            } catch (MalformedException e) {
                throw new AssertionError(e);
            }
        }
        return state;
    }
}
