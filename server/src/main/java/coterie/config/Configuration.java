package coterie.config;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.PeerAuthenticator;
import coterie.security.Certificates;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * The complete, validated configuration of one node. Loading it has no side effects, so {@code
 * config check} uses it too.
 */
public record Configuration(NodeIdentity identity, Settings settings, List<String> warnings) {

    /**
     * Parses and validates the settings.
     *
     * @throws InvalidSettingException listing every error
     */
    public static Configuration from(SettingSources sources) {
        SettingValues values = new SettingValues(sources);
        Settings settings = Settings.read(values);
        NodeIdentity identity = NodeIdentity.read(values);
        List<String> warnings = new ArrayList<>();
        Certificates.Source tls = settings.security().tls();
        if (identity != null && tls != null) {
            Certificates certificates =
                    values.file(Setting.TLS_CERT, _ -> Certificates.read(tls, identity.id()));
            if (certificates != null) {
                certificates
                        .firstExpiry()
                        .warning(identity.id(), Instant.now())
                        .ifPresent(warnings::add);
            }
        }
        if (identity != null) {
            warnings.addAll(HostNames.warnings(identity));
        }
        if (identity != null && !settings.security().isInsecure()) {
            rejectUnprotectedPorts(values, identity);
        }
        if (settings.security().rollout() != PeerAuthenticator.Rollout.REQUIRE) {
            warnings.add(
                    "peers are accepted with weaker or no authentication until --rollout is require");
        }
        sources.throwIfInvalid();
        return new Configuration(Objects.requireNonNull(identity), settings, warnings);
    }

    private static void rejectUnprotectedPorts(SettingValues values, NodeIdentity identity) {
        SettingSources sources = values.sources();
        if (!sources.has(Setting.ROOT_TOKEN_FILE) && isExposed(identity.http())) {
            values.reject(
                    Setting.HTTP,
                    """
                    is not on loopback, so the node needs a root token, or anybody could read and change all data.
                    Create one, and give every node a copy:
                      (umask 077; openssl rand -hex 32 >root-token)
                    Then add --root-token-file root-token. Clients will need an access token, for example:
                      coterie token create ops --role admin --token-file root-token
                    If a running cluster has clients without tokens, first keep them working with:
                      coterie token create anonymous --role admin
                    To leave the node open to everyone who can reach it, add --insecure instead.\
                    """);
        }
        if (!sources.has(Setting.TLS_CERT)
                && !sources.has(Setting.SECRET_FILE)
                && isExposed(identity.peer())) {
            values.reject(
                    sources.has(Setting.PEER) ? Setting.PEER : Setting.CLUSTER,
                    """
                    is not on loopback, so the node needs TLS or a secret, or anybody could join and read all data.
                    Create a secret, and give every node a copy:
                      (umask 077; openssl rand -hex 32 >secret)
                    Then add --secret-file secret. 'coterie setup' creates this file, a root token and certificates.
                    To leave the node open to everyone who can reach it, add --insecure instead.\
                    """);
        }
    }

    /**
     * Whether other machines may reach the address. False for an unknown host, which is reported
     * later when binding fails.
     */
    public static boolean isExposed(HostPort address) {
        try {
            return !Arrays.stream(InetAddress.getAllByName(address.host()))
                    .allMatch(InetAddress::isLoopbackAddress);
        } catch (UnknownHostException _) {
            return false;
        }
    }
}
