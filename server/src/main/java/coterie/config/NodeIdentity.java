package coterie.config;

import coterie.cluster.metadata.HostPort;
import coterie.ring.Member;
import coterie.ring.NodeId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node's id, addresses and data directory, and the cluster that it bootstraps or joins. The state
 * in the data directory takes precedence over these settings.
 *
 * @param dataDirectory the data directory
 * @param http the address on which it listens for clients; port 0 lets the system choose
 * @param peer the address on which it listens for peers
 * @param advertiseHttp advertised instead of {@code http}, or null for the bound address
 * @param advertisePeer advertised instead of {@code peer}, or null for the bound address
 * @param initialMembers the peer addresses of all initial members, including this node; empty if
 *     not given
 * @param join how it joins a running cluster, or null if it does not
 * @param region the region that the operator has named, or null
 * @param readmit the id of a replaced data directory that may return, or null
 * @param acceptedCopyId the id of an old copy that may serve although deleted keys can return, or
 *     null
 */
public record NodeIdentity(
        NodeId id,
        Path dataDirectory,
        HostPort http,
        HostPort peer,
        @Nullable HostPort advertiseHttp,
        @Nullable HostPort advertisePeer,
        SortedMap<NodeId, HostPort> initialMembers,
        @Nullable Join join,
        String zone,
        @Nullable String region,
        @Nullable Long readmit,
        @Nullable Long acceptedCopyId) {

    /**
     * The settings for joining a running cluster.
     *
     * @param contact the peer address of any member
     * @param standby whether the node joins without partitions
     * @param replaces the member whose partitions it takes over, or null
     */
    public record Join(HostPort contact, boolean standby, @Nullable NodeId replaces) {}

    public NodeIdentity {
        initialMembers = Collections.unmodifiableSortedMap(new TreeMap<>(initialMembers));
    }

    /**
     * Parses and validates the settings.
     *
     * @throws InvalidSettingException listing every setting that is missing or invalid
     */
    public static NodeIdentity from(SettingSources sources) {
        NodeIdentity identity = read(new SettingValues(sources));
        sources.throwIfInvalid();
        return Objects.requireNonNull(identity);
    }

    /**
     * Records any errors in the sources, and returns null if a required part of the identity is
     * missing or invalid.
     */
    static @Nullable NodeIdentity read(SettingValues values) {
        SettingSources sources = values.sources();
        NodeId id = sources.tryRead(() -> id(sources, Setting.ID, required(sources, Setting.ID)));
        Path dataDirectory =
                sources.tryRead(() -> required(sources, Setting.DATA)) == null
                        ? null
                        : values.file(Setting.DATA, NodeIdentity::requireNoBackup);
        SortedMap<NodeId, HostPort> initialMembers =
                sources.tryRead(() -> parseInitialMembers(sources));
        HostPort addressInCluster =
                id == null || initialMembers == null ? null : initialMembers.get(id);
        if (addressInCluster == null
                && id != null
                && initialMembers != null
                && !initialMembers.isEmpty()) {
            values.reject(Setting.CLUSTER, "does not name this node, " + id);
        }
        Join join = join(values);
        HostPort peerListenAddress =
                sources.has(Setting.PEER) ? address(values, Setting.PEER) : addressInCluster;
        if (!sources.has(Setting.PEER) && !sources.has(Setting.CLUSTER)) {
            values.reject(Setting.PEER, "is missing: " + Setting.PEER.description());
        }
        if (join != null && peerListenAddress != null && peerListenAddress.port() == 0) {
            values.reject(
                    Setting.PEER,
                    "has port 0, so other nodes could not find it; give a fixed port");
        }
        HostPort http = address(values, Setting.HTTP);
        HostPort advertisePeer = address(values, Setting.ADVERTISE_PEER);
        HostPort advertiseHttp = address(values, Setting.ADVERTISE_HTTP);
        String zone = sources.tryRead(() -> required(sources, Setting.ZONE));
        if (zone != null && zone.length() > Member.MAX_ZONE_LENGTH) {
            values.reject(
                    Setting.ZONE, "does not have 1 to " + Member.MAX_ZONE_LENGTH + " characters");
        }
        String region = sources.text(Setting.REGION);
        if (region != null && !Member.isRegionName(region)) {
            values.reject(Setting.REGION, "is not " + Member.REGION_NAME_RULE);
        }
        Long readmit = hexId(values, Setting.READMIT, "a data directory");
        Long acceptedCopyId = hexId(values, Setting.ACCEPT_OLD_COPY, "an old copy");
        if (id == null
                || dataDirectory == null
                || initialMembers == null
                || peerListenAddress == null
                || http == null
                || zone == null) {
            return null;
        }
        return new NodeIdentity(
                id,
                dataDirectory,
                http,
                peerListenAddress,
                advertiseHttp,
                advertisePeer,
                initialMembers,
                join,
                zone,
                region,
                readmit,
                acceptedCopyId);
    }

    public NodeIdentity withHttpPort(int port) {
        return new NodeIdentity(
                id,
                dataDirectory,
                new HostPort(http.host(), port),
                peer,
                advertiseHttp,
                advertisePeer,
                initialMembers,
                join,
                zone,
                region,
                readmit,
                acceptedCopyId);
    }

    private static @Nullable Long hexId(SettingValues values, Setting setting, String owner) {
        String text = values.sources().text(setting);
        if (text == null) {
            return null;
        }
        if (!text.strip().matches("\\p{XDigit}{16}")) {
            values.reject(setting, "is not the id of " + owner + ": 16 hexadecimal digits");
            return null;
        }
        return HexFormat.fromHexDigitsToLong(text.strip());
    }

    private static @Nullable Join join(SettingValues values) {
        SettingSources sources = values.sources();
        boolean standby = values.isTrue(Setting.STANDBY);
        String replaced = sources.text(Setting.REPLACE);
        NodeId replaces =
                replaced == null
                        ? null
                        : sources.tryRead(() -> id(sources, Setting.REPLACE, replaced.strip()));
        HostPort contact = address(values, Setting.JOIN);
        if (!sources.has(Setting.JOIN) && (standby || replaces != null)) {
            values.reject(standby ? Setting.STANDBY : Setting.REPLACE, "requires --join");
        }
        if (standby && replaces != null) {
            values.reject(
                    Setting.STANDBY,
                    "cannot be combined with --replace, because a replacement takes over partitions");
        }
        return contact == null ? null : new Join(contact, standby, replaces);
    }

    private static String required(SettingSources sources, Setting setting) {
        String text = sources.text(setting);
        if (text == null || text.isBlank()) {
            throw sources.invalid(setting, "is missing: " + setting.description());
        }
        return text.strip();
    }

    private static NodeId id(SettingSources sources, Setting setting, String text) {
        try {
            return new NodeId(text);
        } catch (IllegalArgumentException e) {
            throw sources.invalid(setting, "has an invalid id: " + e.getMessage());
        }
    }

    private static @Nullable HostPort address(SettingValues values, Setting setting) {
        String text = values.sources().text(setting);
        try {
            return text == null ? null : HostPort.parse(text.strip());
        } catch (IllegalArgumentException _) {
            values.reject(setting, "is not HOST:PORT; an IPv6 address goes in brackets");
            return null;
        }
    }

    private static SortedMap<NodeId, HostPort> parseInitialMembers(SettingSources sources) {
        SortedMap<NodeId, HostPort> initialMembers = new TreeMap<>();
        if (!sources.has(Setting.CLUSTER)) {
            return initialMembers;
        }
        for (String part : required(sources, Setting.CLUSTER).split(",", -1)) {
            int equalsIndex = part.indexOf('=');
            if (equalsIndex < 0) {
                throw sources.invalid(
                        Setting.CLUSTER, "has '" + part + "', which is not ID=HOST:PORT");
            }
            NodeId id = id(sources, Setting.CLUSTER, part.substring(0, equalsIndex).strip());
            HostPort address;
            try {
                address = HostPort.parse(part.substring(equalsIndex + 1).strip());
            } catch (IllegalArgumentException e) {
                throw sources.invalid(
                        Setting.CLUSTER,
                        "has '"
                                + part.substring(equalsIndex + 1)
                                + "', which is not HOST:PORT; an IPv6 address goes in brackets");
            }
            if (address.port() == 0) {
                throw sources.invalid(
                        Setting.CLUSTER,
                        "has port 0 for "
                                + id
                                + ", so other nodes could not find it; give a fixed port");
            }
            if (initialMembers.put(id, address) != null) {
                throw sources.invalid(Setting.CLUSTER, "names " + id + " twice");
            }
        }
        return initialMembers;
    }

    /** A node would start empty beside the files, which could pass for a restore. */
    private static Path requireNoBackup(Path directory) throws IOException {
        if (!Files.exists(directory.resolve("coterie.folder"))
                && Stream.of("backup.json", "export.json")
                        .map(directory::resolve)
                        .anyMatch(Files::exists)) {
            throw new IOException("it contains a backup or an export, and is not a data directory");
        }
        return directory;
    }
}
