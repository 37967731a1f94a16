package coterie.config;

import coterie.replication.membership.metadata.HostPort;
import coterie.ring.Member;
import coterie.ring.NodeId;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A node's id, addresses and data directory, and the cluster that it bootstraps or joins. The state
 * in the data directory takes precedence over these settings.
 *
 * @param data the data directory
 * @param http the address on which it listens for clients; port 0 lets the system choose
 * @param peer the address on which it listens for peers
 * @param advertiseHttp advertised instead of {@code http}, or null for the bound address
 * @param advertisePeer advertised instead of {@code peer}, or null for the bound address
 * @param cluster the peer addresses of all initial members, including this node; empty if not given
 * @param join how it joins a running cluster, or null if it does not
 */
public record NodeIdentity(
        NodeId id,
        Path data,
        HostPort http,
        HostPort peer,
        @Nullable HostPort advertiseHttp,
        @Nullable HostPort advertisePeer,
        SortedMap<NodeId, HostPort> cluster,
        @Nullable Join join,
        String zone) {

    /**
     * The settings for joining a running cluster.
     *
     * @param contact the peer address of any member
     * @param standby whether the node joins without partitions
     * @param replaces the member whose partitions it takes over, or null
     */
    public record Join(HostPort contact, boolean standby, @Nullable NodeId replaces) {}

    public NodeIdentity {
        cluster = Collections.unmodifiableSortedMap(new TreeMap<>(cluster));
    }

    /**
     * Reads and checks what the sources say.
     *
     * @throws InvalidSettingException naming every setting that is missing or not allowed
     */
    public static NodeIdentity from(SettingSources sources) {
        NodeIdentity identity = read(new SettingValues(sources));
        sources.rejectMistakes();
        return Objects.requireNonNull(identity);
    }

    /** Null where a mistake was noted that leaves it open who the node is. */
    static @Nullable NodeIdentity read(SettingValues values) {
        SettingSources sources = values.sources();
        NodeId id = sources.attempt(() -> id(sources, Setting.ID, required(sources, Setting.ID)));
        Path data =
                sources.attempt(() -> required(sources, Setting.DATA)) == null
                        ? null
                        : values.path(Setting.DATA);
        SortedMap<NodeId, HostPort> cluster = sources.attempt(() -> cluster(sources));
        HostPort own = id == null || cluster == null ? null : cluster.get(id);
        if (own == null && id != null && cluster != null && !cluster.isEmpty()) {
            values.reject(Setting.CLUSTER, "does not name this node, " + id);
        }
        Join join = join(values);
        HostPort heard = sources.has(Setting.PEER) ? address(values, Setting.PEER) : own;
        if (!sources.has(Setting.PEER) && !sources.has(Setting.CLUSTER)) {
            values.reject(Setting.PEER, "is missing: " + Setting.PEER.meaning());
        }
        if (join != null && heard != null && heard.port() == 0) {
            values.reject(
                    Setting.PEER,
                    "has port 0, so other nodes could not find it; give a fixed port");
        }
        HostPort http = address(values, Setting.HTTP);
        HostPort advertisePeer = address(values, Setting.ADVERTISE_PEER);
        HostPort advertiseHttp = address(values, Setting.ADVERTISE_HTTP);
        String zone = sources.attempt(() -> required(sources, Setting.ZONE));
        if (zone != null && zone.length() > Member.MAX_ZONE_LENGTH) {
            values.reject(
                    Setting.ZONE, "does not have 1 to " + Member.MAX_ZONE_LENGTH + " characters");
        }
        if (id == null
                || data == null
                || cluster == null
                || heard == null
                || http == null
                || zone == null) {
            return null;
        }
        return new NodeIdentity(
                        id, data, http, heard, advertiseHttp, advertisePeer, cluster, join, zone)
                .servedAt(http.port());
    }

    /**
     * The same, but for the port where it serves clients. Who serves them at every address is found
     * where its peers find it, unless it says else.
     */
    public NodeIdentity servedAt(int port) {
        HostPort served = new HostPort(http.host(), port);
        HostPort found = advertisePeer != null ? advertisePeer : cluster.getOrDefault(id, peer);
        HostPort told = advertiseHttp;
        if (told == null && served.isEverywhere() && port != 0 && !found.isEverywhere()) {
            told = new HostPort(found.host(), port);
        }
        return new NodeIdentity(id, data, served, peer, told, advertisePeer, cluster, join, zone);
    }

    private static @Nullable Join join(SettingValues values) {
        SettingSources sources = values.sources();
        boolean standby = values.isTrue(Setting.STANDBY);
        String replaced = sources.text(Setting.REPLACE);
        NodeId replaces =
                replaced == null
                        ? null
                        : sources.attempt(() -> id(sources, Setting.REPLACE, replaced.strip()));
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
            throw sources.invalid(setting, "is missing: " + setting.meaning());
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

    private static SortedMap<NodeId, HostPort> cluster(SettingSources sources) {
        SortedMap<NodeId, HostPort> cluster = new TreeMap<>();
        if (!sources.has(Setting.CLUSTER)) {
            return cluster;
        }
        for (String part : required(sources, Setting.CLUSTER).split(",", -1)) {
            int equals = part.indexOf('=');
            if (equals < 0) {
                throw sources.invalid(
                        Setting.CLUSTER, "has '" + part + "', which is not ID=HOST:PORT");
            }
            NodeId id = id(sources, Setting.CLUSTER, part.substring(0, equals).strip());
            HostPort address;
            try {
                address = HostPort.parse(part.substring(equals + 1).strip());
            } catch (IllegalArgumentException e) {
                throw sources.invalid(
                        Setting.CLUSTER,
                        "has '"
                                + part.substring(equals + 1)
                                + "', which is not HOST:PORT; an IPv6 address goes in brackets");
            }
            if (address.port() == 0) {
                throw sources.invalid(
                        Setting.CLUSTER,
                        "has port 0 for "
                                + id
                                + ", so other nodes could not find it; give a fixed port");
            }
            if (cluster.put(id, address) != null) {
                throw sources.invalid(Setting.CLUSTER, "names " + id + " twice");
            }
        }
        return cluster;
    }
}
