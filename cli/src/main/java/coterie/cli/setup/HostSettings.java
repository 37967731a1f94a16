package coterie.cli.setup;

import coterie.cluster.metadata.HostPort;
import coterie.config.HostNames;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.Map;

/** The settings that the hosts of one {@code setup} command have in common. */
record HostSettings(Map<Setting, String> shared, int httpPort, int peerPort) {

    /** Takes a member's settings, including the operator's edits, for hosts that join it. */
    static HostSettings joining(Path memberFile) {
        SettingSources sources = new SettingSources().file(memberFile);
        NodeIdentity member = NodeIdentity.from(sources);
        Map<Setting, String> shared = new EnumMap<>(Setting.class);
        for (Setting setting : Setting.values()) {
            String text = sources.text(setting);
            if (text != null && sources.has(setting) && isInherited(setting)) {
                shared.put(setting, text);
            }
        }
        HostPort contact = member.advertisePeer() != null ? member.advertisePeer() : member.peer();
        shared.put(Setting.JOIN, contact.toString());
        return new HostSettings(shared, member.http().port(), member.peer().port());
    }

    private static boolean isInherited(Setting setting) {
        return switch (setting) {
            case ADVERTISE_HTTP, ADVERTISE_PEER, CLUSTER, STANDBY, REPLACE -> false;
            default -> true;
        };
    }

    HostPort http(Host host) {
        return new HostPort(host.name(), httpPort);
    }

    HostPort peer(Host host) {
        return new HostPort(host.name(), peerPort);
    }

    /** Returns the host's settings file, after checking its identity as a node would. */
    String yaml(Host host) {
        Map<Setting, String> all = new EnumMap<>(shared);
        all.put(Setting.ID, host.id().value());
        String listenHost = host.name();
        if (HostNames.isAmbiguous(host.name())) {
            listenHost = "0.0.0.0";
            all.put(Setting.ADVERTISE_HTTP, http(host).toString());
            all.put(Setting.ADVERTISE_PEER, peer(host).toString());
        }
        all.put(Setting.HTTP, new HostPort(listenHost, httpPort).toString());
        all.put(Setting.PEER, new HostPort(listenHost, peerPort).toString());
        all.put(Setting.ZONE, host.zone());
        SettingSources sources = new SettingSources();
        StringBuilder yaml = new StringBuilder();
        all.forEach((setting, text) -> {
            sources.flag(setting, text);
            yaml.append(setting.key()).append(": '").append(text.replace("'", "''")).append("'\n");
        });
        var _ = NodeIdentity.from(sources);
        return yaml.toString();
    }
}
