package coterie.cli;

import coterie.config.Configuration;
import coterie.config.Setting;
import coterie.config.SettingSources;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** Where a command takes a node's settings from: a file, the environment and its flags. */
final class NodeOptions {

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "a YAML file with settings (default: $COTERIE_CONFIG)")
    private @Nullable Path file;

    SettingSources sources() {
        SettingSources sources = new SettingSources();
        String environment = System.getenv("COTERIE_CONFIG");
        if (file != null || environment != null) {
            sources.file(file != null ? file : Path.of(environment));
        }
        sources.environment(System.getenv(), NodeOptions::warn);
        for (Setting setting : Setting.values()) {
            Object value =
                    command.commandLine()
                            .getParseResult()
                            .matchedOptionValue("--" + setting.key(), null);
            if (value != null) {
                sources.flag(setting, value.toString());
            }
        }
        return sources;
    }

    /** Checked, and with its warnings printed. */
    Configuration configuration() {
        Configuration configuration = Configuration.from(sources());
        configuration.warnings().forEach(NodeOptions::warn);
        return configuration;
    }

    private static void warn(String warning) {
        System.err.println("coterie: warning: " + warning);
    }
}
