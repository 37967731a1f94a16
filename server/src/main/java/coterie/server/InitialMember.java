package coterie.server;

import coterie.cluster.metadata.ClusterVersion;
import coterie.config.NodeIdentity;
import coterie.config.Settings;
import coterie.server.directory.StartException;
import coterie.storage.lmdb.LockedDirectory;
import java.io.IOException;

/** Creates the data directory of a new cluster's member, without starting the node. */
public final class InitialMember {

    private InitialMember() {}

    /**
     * Stores the initial members and the partition count, so that the node starts without them.
     *
     * @throws StartException if the directory is unusable or already belongs to a node
     */
    public static void create(NodeIdentity identity, Settings settings, HostContext host)
            throws StartException {
        LockedDirectory directory = LmdbStorage.lock(identity);
        try {
            if (directory.node() != null) {
                throw new StartException(
                        "data directory %s already belongs to the node %s; start it with 'serve'"
                                .formatted(identity.dataDirectory(), directory.node()));
            }
            Bootstrap bootstrap = Bootstrap.createCluster(identity, settings, directory);
            LmdbStorage storage = LmdbStorage.open(directory, bootstrap, identity, settings, host);
            // There is no release to roll back to, so upgrade.hold must not apply to this one.
            storage.raiseFormat(ClusterVersion.LATEST.directoryFormat());
            storage.unlock();
        } catch (IOException e) {
            LmdbStorage.unlock(directory);
            throw LmdbStorage.startFailure(identity, e);
        } catch (StartException | RuntimeException e) {
            LmdbStorage.unlock(directory);
            throw e;
        }
    }
}
