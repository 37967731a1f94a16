package coterie.server;

import coterie.cluster.membership.log.StoredLogSummary;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.config.NodeIdentity;
import coterie.ring.NodeId;
import coterie.server.directory.MetadataLogFile;
import coterie.server.directory.StartException;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the peer address that this node advertises if {@code --advertise-peer} is not set. It
 * is the node's address in {@code --cluster} or its listen address, whichever has changed since the
 * last start. Neither is sufficient alone: {@code --cluster} may still be the list from bootstrap,
 * and the listen address may be unreachable for other nodes.
 *
 * @param inClusterOption the node's address in the list of initial members, or null if there is
 *     none
 */
record AdvertisedAddress(HostPort listen, @Nullable HostPort inClusterOption, HostPort advertised) {

    private static final Logger LOG = LoggerFactory.getLogger(AdvertisedAddress.class);

    /**
     * Determines the addresses to advertise, and saves the inputs for comparison at the next start.
     */
    static MemberAddress of(
            NodeIdentity identity, MetadataLogFile.Content storedLog, DurableFile file)
            throws StartException {
        ClusterMetadata metadata =
                StoredLogSummary.of(identity.id(), storedLog.state(), new SecureRandom()).state();
        Map<NodeId, MemberAddress> members = metadata == null ? Map.of() : metadata.addresses();
        HostPort initial = storedLog.initialMembers().get(identity.id());
        try {
            AdvertisedAddress previous = read(file);
            AdvertisedAddress current =
                    resolve(
                            identity,
                            initial,
                            previous == null
                                    ? reconstruct(identity, initial, members.get(identity.id()))
                                    : previous);
            if (!current.equals(previous)) {
                write(current, file);
            }
            return Wildcards.resolve(identity, current.advertised(), members);
        } catch (IOException e) {
            throw StartException.unreadable(file, "move the file away", e);
        }
    }

    /**
     * A failure is only logged, because a full disk must not prevent start-up. The next start
     * derives the same address from the old file.
     */
    private static void write(AdvertisedAddress current, DurableFile file) {
        try {
            file.write(current.toString().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn("cannot save this node's address", e);
        }
    }

    /**
     * Chooses the peer address for this start.
     *
     * @param initial the node's address at bootstrap, or null if it is not an initial member
     * @param previous the addresses at the last start, or null if unknown
     */
    static AdvertisedAddress resolve(
            NodeIdentity identity,
            @Nullable HostPort initial,
            @Nullable AdvertisedAddress previous) {
        HostPort listen = identity.peer();
        HostPort inClusterOption = identity.initialMembers().get(identity.id());
        HostPort previousInClusterOption = previous == null ? initial : previous.inClusterOption();
        HostPort previousAdvertised =
                previous == null ? previousInClusterOption : previous.advertised();
        HostPort advertised;
        if (inClusterOption != null && !inClusterOption.equals(previousInClusterOption)) {
            advertised = inClusterOption;
        } else if (previousAdvertised == null) {
            advertised = listen;
        } else if (previous == null || listen.equals(previous.listen())) {
            advertised = previousAdvertised;
        } else {
            advertised =
                    listen.isWildcard()
                            ? new HostPort(previousAdvertised.host(), listen.port())
                            : listen;
        }
        return new AdvertisedAddress(
                listen,
                inClusterOption == null ? previousInClusterOption : inClusterOption,
                advertised);
    }

    /**
     * The file format: one line each for the listen address, the advertised address and the address
     * in {@code --cluster}.
     */
    @Override
    public String toString() {
        return listen + "\n" + advertised + "\n" + (inClusterOption == null ? "" : inClusterOption);
    }

    /** Without this, an initial member that has moved and lost the file would move back. */
    private static @Nullable AdvertisedAddress reconstruct(
            NodeIdentity identity, @Nullable HostPort initial, @Nullable MemberAddress registered) {
        return initial == null || registered == null
                ? null
                : new AdvertisedAddress(identity.peer(), initial, registered.peer());
    }

    private static @Nullable AdvertisedAddress read(DurableFile file) throws IOException {
        if (!(file.read() instanceof DurableFile.Intact content)) {
            return null;
        }
        List<String> lines =
                List.of(new String(content.bytes(), StandardCharsets.UTF_8).split("\n", -1));
        try {
            String inClusterOption = lines.get(2);
            return new AdvertisedAddress(
                    HostPort.parse(lines.get(0)),
                    inClusterOption.isEmpty() ? null : HostPort.parse(inClusterOption),
                    HostPort.parse(lines.get(1)));
        } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
            return null;
        }
    }
}
