package coterie.config;

import coterie.replication.membership.metadata.HostPort;
import coterie.replication.transport.PeerAuthenticator;
import coterie.security.Certificates;
import coterie.storage.lmdb.LockedDirectory;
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

    private static final String REMEDY = "give --tls.cert or --secret-file, or --insecure";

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
        boolean hasPeerAuthentication =
                sources.has(Setting.TLS_CERT) || sources.has(Setting.SECRET_FILE);
        if (identity != null && !hasPeerAuthentication && !settings.security().isInsecure()) {
            checkUnprotectedAddress(values, identity, Setting.HTTP, warnings);
            checkUnprotectedAddress(
                    values,
                    identity,
                    sources.has(Setting.PEER) ? Setting.PEER : Setting.CLUSTER,
                    warnings);
        }
        if (settings.security().rollout() != PeerAuthenticator.Rollout.REQUIRE) {
            warnings.add(
                    "peers are accepted with weaker or no authentication until --rollout is require");
        }
        sources.throwIfInvalid();
        return new Configuration(Objects.requireNonNull(identity), settings, warnings);
    }

    private static void checkUnprotectedAddress(
            SettingValues values, NodeIdentity identity, Setting setting, List<String> warnings) {
        HostPort address = setting == Setting.HTTP ? identity.http() : identity.peer();
        if (!isExposed(address)) {
            return;
        }
        if (LockedDirectory.isFromFirstRelease(identity.dataDirectory())) {
            warnings.add(
                    address
                            + " is not on loopback and has neither TLS nor a secret, so anybody can"
                            + " join and read all data. The node starts because version 0.1.0"
                            + " created its data directory: "
                            + REMEDY);
        } else {
            values.reject(
                    setting,
                    "is not on loopback, so anybody could join and read all data: " + REMEDY);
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
