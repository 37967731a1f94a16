package coterie.cli.node;

import coterie.cli.command.Subcommand;
import coterie.cli.output.TextTable;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.config.Settings;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.node.StringNode;

@Command(
        name = "config",
        description = "Checks or prints a node's settings without starting it.",
        footer = "coterie config check --config node.yaml",
        mixinStandardHelpOptions = true)
public final class ConfigCommand {

    @Command(
            name = "check",
            description = "Lists every error in the settings that 'serve' would use.",
            footer = "coterie config check --config node.yaml",
            mixinStandardHelpOptions = true,
            abbreviateSynopsis = true,
            sortOptions = false)
    public static final class Check implements Subcommand {

        @Mixin private final NodeOptions node = new NodeOptions();

        @Override
        public Integer call() {
            System.out.println(
                    "the settings of " + node.configuration().identity().id() + " are in order");
            return 0;
        }
    }

    @Command(
            name = "print",
            description =
                    "Prints the settings that 'serve' would use as YAML, with the source of each.",
            footer = "coterie config print --config node.yaml",
            mixinStandardHelpOptions = true,
            abbreviateSynopsis = true,
            sortOptions = false)
    public static final class Print implements Subcommand {

        @Mixin private final NodeOptions node = new NodeOptions();

        @Override
        public Integer call() {
            SettingSources sources = node.sources();
            var _ = Settings.from(sources);
            new TextTable<>(List.of(Setting.values()))
                    .column("# setting", setting -> line(setting, sources.text(setting)))
                    .column(
                            "# from",
                            setting ->
                                    sources.text(setting) == null
                                            ? ""
                                            : "# " + sources.origin(setting))
                    .lines()
                    .forEach(System.out::println);
            return 0;
        }

        private static String line(Setting setting, @Nullable String text) {
            return text == null
                    ? "# " + setting.key() + ":"
                    : setting.key() + ": " + StringNode.valueOf(text);
        }
    }
}
