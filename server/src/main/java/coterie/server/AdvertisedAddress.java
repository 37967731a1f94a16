package coterie.server;

import coterie.config.NodeIdentity;
import coterie.replication.membership.metadata.HostPort;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Determines the peer address that this node advertises if {@code --advertise-peer} is not set. It
 * is the node's address in {@code --cluster} or its listen address, whichever has changed since the
 * last start. Neither is sufficient alone: {@code --cluster} may still be the list from bootstrap,
 * and the listen address may be unreachable for other nodes.
 *
 * @param listens the listen address
 * @param listed the node's address in the list of initial members, or null if there is none
 * @param found the advertised address
 */
record AdvertisedAddress(HostPort listens, @Nullable HostPort listed, HostPort found) {

    private static final Logger LOG = LoggerFactory.getLogger(AdvertisedAddress.class);

    /** Finds out where it is found now, and writes down what that rests on. */
    static MemberAddress of(NodeIdentity identity, MetadataLogFile.Content known, DurableFile file)
            throws StartException {
        try {
            AdvertisedAddress before = read(file);
            AdvertisedAddress now =
                    now(identity, known.initialMembers().get(identity.id()), before);
            if (!now.equals(before)) {
                write(now, file);
            }
            return new MemberAddress(
                    Objects.requireNonNullElse(identity.advertisePeer(), now.found()),
                    Objects.requireNonNullElse(identity.advertiseHttp(), identity.http()));
        } catch (IOException e) {
            throw new StartException(
                    "cannot use coterie.address in the data directory: " + e.getMessage(), e);
        }
    }

    /**
     * A full disk is no reason not to start: the next start finds out the same from what stands.
     */
    private static void write(AdvertisedAddress now, DurableFile file) {
        try {
            file.write(now.toString().getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            LOG.warn("cannot save this node's address", e);
        }
    }

    /**
     * Where it is found now.
     *
     * @param initial where it was to be found when it founded the cluster, or null if it did not
     * @param before as it was at the last start, or null where that is not known
     */
    static AdvertisedAddress now(
            NodeIdentity identity, @Nullable HostPort initial, @Nullable AdvertisedAddress before) {
        HostPort listens = identity.peer();
        HostPort listed = identity.cluster().get(identity.id());
        HostPort listedBefore = before == null ? initial : before.listed();
        HostPort foundBefore = before == null ? listedBefore : before.found();
        HostPort found;
        if (listed != null && !listed.equals(listedBefore)) {
            found = listed;
        } else if (foundBefore == null) {
            found = listens;
        } else if (before == null || listens.equals(before.listens())) {
            found = foundBefore;
        } else {
            found =
                    listens.isEverywhere()
                            ? new HostPort(foundBefore.host(), listens.port())
                            : listens;
        }
        return new AdvertisedAddress(listens, listed == null ? listedBefore : listed, found);
    }

    /** Lines of text: where it listens, where it is found, what the list said of it. */
    @Override
    public String toString() {
        return listens + "\n" + found + "\n" + (listed == null ? "" : listed);
    }

    private static @Nullable AdvertisedAddress read(DurableFile file) throws IOException {
        if (!(file.read() instanceof DurableFile.Sound sound)) {
            return null;
        }
        List<String> lines =
                List.of(new String(sound.bytes(), StandardCharsets.UTF_8).split("\n", -1));
        try {
            String listed = lines.get(2);
            return new AdvertisedAddress(
                    HostPort.parse(lines.get(0)),
                    listed.isEmpty() ? null : HostPort.parse(listed),
                    HostPort.parse(lines.get(1)));
        } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
            return null;
        }
    }
}
