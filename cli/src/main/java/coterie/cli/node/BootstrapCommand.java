package coterie.cli.node;

import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.output.StandardOutput;
import coterie.config.NodeIdentity;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.server.InitialMember;
import coterie.server.directory.StartException;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;

@Command(
        name = "bootstrap",
        description = {
            "Creates the data directory of a new cluster's member.",
            "Run it once on each initial member, with the same --cluster and --partitions. Then run"
                    + " 'serve' without them, so that a node with a missing disk cannot form a"
                    + " second cluster.",
            "The partition count is permanent. Choose at least ten for each node that the cluster"
                    + " may ever have: 256 suit up to 25 nodes."
        },
        footer = "coterie bootstrap --id n1 --data n1 --cluster n1=127.0.0.1:9101 --partitions 256",
        mixinStandardHelpOptions = true,
        sortOptions = false)
public final class BootstrapCommand implements Subcommand {

    /** Other settings are not stored in the directory, so their flags would have no effect. */
    private static final List<Setting> STORED_SETTINGS =
            List.of(
                    Setting.ID,
                    Setting.DATA,
                    Setting.CLUSTER,
                    Setting.PARTITIONS,
                    Setting.STORAGE_SHARDS);

    @Mixin private final NodeOptions node = new NodeOptions();

    public static void addSettings(CommandLine line) {
        for (Setting setting : STORED_SETTINGS) {
            OptionSpec option =
                    OptionSpec.builder("--" + setting.key())
                            .type(String.class)
                            .paramLabel("VALUE")
                            .required(setting == Setting.CLUSTER || setting == Setting.PARTITIONS)
                            .description(setting.description())
                            .build();
            line.getCommandSpec().addOption(option);
        }
    }

    @Override
    public Integer call() throws StartException, IOException {
        SettingSources sources = node.sources(this::requireNoStandingCluster);
        NodeIdentity identity = NodeIdentity.from(sources);
        Settings settings = Settings.from(sources);
        InitialMember.create(identity, settings, NodeRuntime.hostContext());
        try (StandardOutput console = new StandardOutput()) {
            console.line(
                    "created %s for %s, with %s partitions and the members %s; start it with 'serve'"
                            .formatted(
                                    identity.dataDirectory(),
                                    identity.id(),
                                    settings.partitions(),
                                    identity.initialMembers().keySet()));
        }
        return 0;
    }

    private void requireNoStandingCluster(SettingSources sources) {
        if (sources.has(Setting.CLUSTER)) {
            throw new UsageException(
                    "replace 'cluster' ("
                            + sources.origin(Setting.CLUSTER)
                            + ") with 'peer', or 'serve' would bootstrap again on an empty disk");
        }
    }
}
