package coterie.cli.setup;

import coterie.cli.command.Subcommand;
import coterie.cli.output.StandardOutput;
import coterie.config.InvalidSettingException;
import coterie.config.Setting;
import coterie.ring.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "setup",
        description = {
            "Creates the settings, certificates and secrets of a cluster.",
            "DIR/HOST gets the files to copy to that host. DIR/operator gets the CA's key, and the"
                    + " file 'env' with the variables that commands need. It contacts no host and"
                    + " overwrites nothing."
        },
        footer = "coterie setup cluster n1=10.0.0.1/a n2=10.0.0.2/b n3=10.0.0.3/c",
        mixinStandardHelpOptions = true,
        sortOptions = false)
public final class SetupCommand implements Subcommand {

    private static final int MAX_PORT = 65_535;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Parameters(index = "0", paramLabel = "DIR", description = "the directory for the files")
    private Path root = Path.of("");

    @Parameters(
            index = "1..*",
            paramLabel = "ID=HOST[/ZONE]",
            description = "a node's id, its DNS name or IP address, and its rack")
    private List<String> nodes = List.of();

    @Option(
            names = "--join",
            paramLabel = "HOST",
            description =
                    "add the nodes to the cluster in DIR: they join through this host, and its"
                            + " settings and secrets are their defaults")
    private @Nullable String join;

    @Option(names = "--region", paramLabel = "NAME", description = "the region that they join")
    private String region = Member.HOME_REGION;

    @Option(names = "--standby", description = "join without partitions, as a new region must")
    private boolean standby;

    @Option(
            names = "--replace",
            paramLabel = "ID",
            description = "the member whose partitions the joining node takes over")
    private @Nullable String replace;

    @Option(
            names = "--renew",
            description = "only issue a certificate for each host in DIR that has no node.pem")
    private boolean renew;

    @Option(
            names = "--http-port",
            paramLabel = "PORT",
            description = "the port for clients (default: 8101)")
    private int httpPort = 8101;

    @Option(
            names = "--peer-port",
            paramLabel = "PORT",
            description = "the port for other nodes (default: 9101)")
    private int peerPort = 9101;

    @Option(
            names = "--config-dir",
            paramLabel = "PATH",
            description = "where a host keeps these files (default: /etc/coterie)")
    private Path configDirectory = Path.of("/etc/coterie");

    @Option(
            names = "--data",
            paramLabel = "PATH",
            description = "a host's data directory (default: /var/lib/coterie)")
    private Path dataDirectory = Path.of("/var/lib/coterie");

    @Option(
            names = "--log-dir",
            paramLabel = "PATH",
            description = "where a host keeps its audit log (default: /var/log/coterie)")
    private Path logDirectory = Path.of("/var/log/coterie");

    @Override
    public Integer call() throws IOException {
        require(!root.toString().isEmpty(), "DIR is an empty name");
        Map<Path, String> files = plan(new SetupDirectory(root));
        NewFiles.write(files);
        try (StandardOutput console = new StandardOutput()) {
            files.keySet().stream()
                    .map(file -> "created " + (renew ? file : file.getParent()))
                    .distinct()
                    .forEach(console::line);
        }
        return 0;
    }

    private Map<Path, String> plan(SetupDirectory directory) throws IOException {
        if (renew) {
            int options = command.commandLine().getParseResult().matchedOptions().size();
            require(nodes.isEmpty() && options == 1, "--renew takes only DIR");
            return directory.missingCertificates();
        }
        List<Host> hosts = hosts();
        if (join != null) {
            String member = Host.parseName(join);
            return directory.newHosts(hosts, withOptions(directory.settingsToJoin(member)), member);
        }
        require(
                region.equals(Member.HOME_REGION),
                "initial members belong to the region home; add " + region + " with --join");
        var defaults = new HostSettings(Map.of(Setting.UPGRADE_HOLD, "true"), httpPort, peerPort);
        return directory.newCluster(hosts, withOptions(defaults));
    }

    private List<Host> hosts() {
        require(
                !root.toString().matches("[a-z0-9-]+=.*"),
                "'" + root + "' looks like a node, but the first argument is the directory");
        List<Host> hosts = nodes.stream().filter(node -> !node.isBlank()).map(Host::parse).toList();
        require(!hosts.isEmpty(), "give at least one node as ID=HOST[/ZONE]");
        require(replace == null || hosts.size() == 1, "--replace takes one new node");
        Set<String> seen = new HashSet<>();
        for (Host host : hosts) {
            for (String name : List.of("the id " + host.id(), "the host " + host.name())) {
                require(seen.add(name), name + " is given twice");
            }
        }
        return hosts;
    }

    private HostSettings withOptions(HostSettings base) {
        Map<Setting, String> shared = new EnumMap<>(base.shared());
        if (applies("--config-dir")) {
            shared.putAll(SetupDirectory.fileSettings(configDirectory));
        }
        if (applies("--data")) {
            shared.put(Setting.DATA, dataDirectory.toString());
        }
        if (applies("--log-dir")) {
            shared.put(Setting.LOG_AUDIT_FILE, logDirectory.resolve("audit.log").toString());
        }
        if (applies("--region")) {
            shared.put(Setting.REGION, region);
        }
        if (standby) {
            shared.put(Setting.STANDBY, "true");
        }
        if (replace != null) {
            shared.put(Setting.REPLACE, replace);
        }
        int http = port("--http-port", httpPort, base.httpPort());
        int peer = port("--peer-port", peerPort, base.peerPort());
        require(http != peer, "--http-port and --peer-port are both " + http);
        return new HostSettings(shared, http, peer);
    }

    private int port(String option, int given, int inherited) {
        require(
                given >= 1 && given <= MAX_PORT,
                option + " is " + given + ", not 1 to " + MAX_PORT);
        return applies(option) ? given : inherited;
    }

    /** An option's default does not override what a joining host inherits. */
    private boolean applies(String option) {
        return join == null || command.commandLine().getParseResult().hasMatchedOption(option);
    }

    private static void require(boolean condition, String error) {
        if (!condition) {
            throw new InvalidSettingException(error);
        }
    }
}
