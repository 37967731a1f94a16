package coterie.cluster.testkit;

import coterie.cluster.membership.log.MetadataLogListener;
import coterie.cluster.metadata.ClusterMetadata;

/** Ignores the results of a metadata log, and fails the test if an entry cannot be decoded. */
public final class NoOpListener implements MetadataLogListener {

    @Override
    public void onMetadataChanged(ClusterMetadata state) {}

    @Override
    public void recordEvent(Enum<?> event) {}

    @Override
    public void onUndecodable(String reason) {
        throw new AssertionError(reason);
    }
}
