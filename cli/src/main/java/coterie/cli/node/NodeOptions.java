package coterie.cli.node;

import coterie.config.Configuration;
import coterie.config.InvalidSettingException;
import coterie.config.Setting;
import coterie.config.SettingSources;
import coterie.telemetry.Logging;
import coterie.text.InvisibleCharacters;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options of commands that load a node's settings from a file, the environment and flags. */
final class NodeOptions {

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description =
                    "a YAML file with settings, or - for standard input (default: $COTERIE_CONFIG)")
    private @Nullable Path file;

    private boolean logsJson;

    SettingSources sources() {
        return sources(_ -> {});
    }

    /** Lets the caller check the file and the environment before flags override them. */
    SettingSources sources(Consumer<SettingSources> beforeFlags) {
        SettingSources sources = new SettingSources();
        String environment = System.getenv("COTERIE_CONFIG");
        if (file != null || environment != null) {
            try {
                sources.file(file != null ? file : Path.of(environment));
            } catch (InvalidSettingException e) {
                // A warning may name the cause.
                sources.fileWarnings().forEach(this::warn);
                throw e;
            }
        }
        List<String> warnings = new ArrayList<>(sources.fileWarnings());
        sources.environment(System.getenv(), warnings::add);
        beforeFlags.accept(sources);
        for (Setting setting : Setting.values()) {
            Object value =
                    command.commandLine()
                            .getParseResult()
                            .matchedOptionValue("--" + setting.key(), null);
            if (value != null) {
                sources.flag(setting, value.toString());
                InvisibleCharacters.describe("--" + setting.key(), value.toString().strip())
                        .ifPresent(warnings::add);
            }
        }
        logsJson =
                command.name().equals("serve") && "json".equals(sources.text(Setting.LOG_FORMAT));
        if (logsJson) {
            Logging.useJson();
        }
        warnings.forEach(this::warn);
        return sources;
    }

    /** Loads and validates the configuration, and prints its warnings. */
    Configuration configuration() {
        Configuration configuration = Configuration.from(sources());
        configuration.warnings().forEach(this::warn);
        return configuration;
    }

    /** Whether standard error is a JSON log, so that no plain text may be printed there. */
    boolean logsJson() {
        return logsJson;
    }

    private void warn(String warning) {
        if (logsJson) {
            LoggerFactory.getLogger(NodeOptions.class).warn(warning);
        } else {
            System.err.println("coterie: warning: " + warning);
        }
    }
}
