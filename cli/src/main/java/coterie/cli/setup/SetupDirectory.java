package coterie.cli.setup;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.util.stream.Collectors.joining;

import coterie.config.InvalidSettingException;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.ring.NodeId;
import coterie.text.Encodings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A subdirectory for each host, and one for the operator. The methods return the files to create,
 * and write nothing.
 */
record SetupDirectory(Path root) {

    private static final String OPERATOR = "operator";
    private static final String SETTINGS = "coterie.yaml";
    private static final String CA = "ca.pem";
    private static final String CA_KEY = "ca.key";
    private static final String SECRET = "secret";
    private static final String ROOT_TOKEN = "root-token";
    private static final String DYNAMODB_KEY = "dynamodb.key";

    /** It holds the key too, so a renewal replaces one file. */
    private static final String CERTIFICATE = "node.pem";

    private static final SecureRandom RANDOM = new SecureRandom();

    /** The settings that name a host's files, once they are in this directory. */
    static Map<Setting, String> fileSettings(Path installed) {
        return Map.of(
                Setting.TLS_CERT, installed.resolve(CERTIFICATE).toString(),
                Setting.TLS_KEY, installed.resolve(CERTIFICATE).toString(),
                Setting.TLS_CA, installed.resolve(CA).toString(),
                Setting.SECRET_FILE, installed.resolve(SECRET).toString(),
                Setting.ROOT_TOKEN_FILE, installed.resolve(ROOT_TOKEN).toString(),
                Setting.DYNAMODB_KEY_FILE, installed.resolve(DYNAMODB_KEY).toString());
    }

    Map<Path, String> newCluster(List<Host> hosts, HostSettings settings) throws IOException {
        if (Files.exists(root.resolve(OPERATOR), NOFOLLOW_LINKS) || !hosts().isEmpty()) {
            throw new InvalidSettingException(
                    root + " already contains a cluster; to add hosts to it, give --join");
        }
        Map<Path, String> files = settingsFiles(hosts, settings);
        CertificateAuthority ca = CertificateAuthority.create();
        String rootToken = randomSecret();
        String members =
                hosts.stream()
                        .map(host -> host.id() + "=" + settings.peer(host))
                        .collect(joining(",", "", "\n"));
        putForEach(files, hosts, "initial-members", members);
        putForEach(files, hosts, CA, ca.certificatePem());
        putForEach(files, hosts, SECRET, randomSecret());
        putForEach(files, hosts, ROOT_TOKEN, rootToken);
        putForEach(files, hosts, DYNAMODB_KEY, randomSecret());
        files.putAll(certificates(hosts, ca));
        files.put(root.resolve(OPERATOR, CA_KEY), ca.privatePem());
        files.put(root.resolve(OPERATOR, CA), ca.certificatePem());
        files.put(root.resolve(OPERATOR, ROOT_TOKEN), rootToken);
        files.put(root.resolve(OPERATOR, "env"), environment(hosts, settings));
        return files;
    }

    HostSettings settingsToJoin(String member) throws IOException {
        List<String> known = hosts().stream().map(Host::name).toList();
        if (!known.contains(member)) {
            throw new InvalidSettingException(
                    "--join is %s, but %s has the hosts %s".formatted(member, root, known));
        }
        return HostSettings.joining(root.resolve(member, SETTINGS));
    }

    Map<Path, String> newHosts(List<Host> hosts, HostSettings settings, String member)
            throws IOException {
        Map<Path, String> files = settingsFiles(hosts, settings);
        for (String name : List.of(CA, SECRET, ROOT_TOKEN, DYNAMODB_KEY)) {
            putForEach(
                    files,
                    hosts,
                    name,
                    Encodings.decode(
                            Files.readAllBytes(root.resolve(member, name)),
                            StandardCharsets.UTF_8));
        }
        files.putAll(certificates(hosts, readCa()));
        return files;
    }

    Map<Path, String> missingCertificates() throws IOException {
        CertificateAuthority ca = readCa();
        List<Host> lacking =
                hosts().stream()
                        .filter(host -> !Files.exists(root.resolve(host.name(), CERTIFICATE)))
                        .toList();
        if (lacking.isEmpty()) {
            throw new InvalidSettingException(
                    "every host in %s has a %s; first delete those that you want to renew"
                            .formatted(root, CERTIFICATE));
        }
        return certificates(lacking, ca);
    }

    private CertificateAuthority readCa() throws IOException {
        return CertificateAuthority.read(root.resolve(OPERATOR, CA_KEY));
    }

    private List<Host> hosts() throws IOException {
        if (!Files.exists(root)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(root)) {
            return entries.filter(entry -> Files.exists(entry.resolve(SETTINGS)))
                    .sorted()
                    .map(SetupDirectory::readHost)
                    .toList();
        }
    }

    private static Host readHost(Path directory) {
        NodeIdentity node =
                NodeIdentity.from(new SettingSources().file(directory.resolve(SETTINGS)));
        String name = Host.parseName(String.valueOf(directory.getFileName()));
        return new Host(node.id(), name, node.zone());
    }

    /** Rejects an id or a host that is taken. */
    private Map<Path, String> settingsFiles(List<Host> added, HostSettings settings)
            throws IOException {
        Map<NodeId, Path> existing = new HashMap<>();
        hosts().forEach(host -> existing.put(host.id(), root.resolve(host.name())));
        Map<Path, String> files = new LinkedHashMap<>();
        for (Host host : added) {
            if (host.name().equals(OPERATOR)) {
                throw new InvalidSettingException(
                        "the host name 'operator' is reserved; give its full name or address");
            }
            Path taken = existing.getOrDefault(host.id(), root.resolve(host.name()));
            if (Files.exists(taken, NOFOLLOW_LINKS)) {
                throw new InvalidSettingException(
                        "%s=%s has the id or host of %s; if that node is gone, move it out of %s"
                                .formatted(host.id(), host.name(), taken, root));
            }
            files.put(root.resolve(host.name(), SETTINGS), settings.yaml(host));
        }
        return files;
    }

    private Map<Path, String> certificates(List<Host> hosts, CertificateAuthority ca)
            throws IOException {
        Map<Path, String> files = new LinkedHashMap<>();
        for (Host host : hosts) {
            files.put(root.resolve(host.name(), CERTIFICATE), ca.issue(host));
        }
        return files;
    }

    private void putForEach(Map<Path, String> files, List<Host> hosts, String name, String text) {
        hosts.forEach(host -> files.put(root.resolve(host.name(), name), text));
    }

    private String environment(List<Host> hosts, HostSettings settings) {
        String urls =
                hosts.stream().map(host -> "https://" + settings.http(host)).collect(joining(","));
        String directory = root.resolve(OPERATOR).toAbsolutePath().toString();
        return """
        coterie_operator='%s'
        export COTERIE_URL='%s'
        export COTERIE_CA="$coterie_operator/%s"
        export COTERIE_TOKEN="$(head -n 1 "$coterie_operator/%s")"
        """
                .formatted(directory.replace("'", "'\\''"), urls, CA, ROOT_TOKEN);
    }

    private static String randomSecret() {
        byte[] bytes = new byte[32];
        RANDOM.nextBytes(bytes);
        return HexFormat.of().formatHex(bytes) + "\n";
    }
}
