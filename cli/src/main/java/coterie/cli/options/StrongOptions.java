package coterie.cli.options;

import coterie.cli.api.KeySpacePath;
import coterie.cli.command.UsageException;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The {@code --strong} option, which selects strong keys instead of ordinary keys. */
public final class StrongOptions {

    /** These options tune consistency, whereas strong keys are always linearizable. */
    private static final Set<String> ORDINARY_ONLY_OPTIONS =
            Set.of(
                    "--n",
                    "--r",
                    "--w",
                    "--quorum",
                    "--context",
                    "--session",
                    "--replica",
                    "--overwrite");

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Option(
            names = "--strong",
            description = "use strong keys, which have one linearizable value each")
    private boolean strong;

    /** The key space that was chosen. */
    public KeySpacePath keySpace() {
        if (!strong) {
            return KeySpacePath.ORDINARY;
        }
        rejectOptions(command, ORDINARY_ONLY_OPTIONS, "cannot be combined with --strong");
        return KeySpacePath.STRONG;
    }

    /** Fails if the command has got one of these options. */
    public static void rejectOptions(CommandSpec command, Collection<String> names, String reason) {
        for (OptionSpec option : command.commandLine().getParseResult().matchedOptions()) {
            if (names.contains(option.longestName())) {
                throw new UsageException(option.longestName() + " " + reason);
            }
        }
    }

    /** The option for the fencing token of the lock that guards a strong key. */
    public static final class FencingOption {

        @Option(
                names = "--fence",
                paramLabel = "NAME=TOKEN",
                description = "a fencing token, as 'coterie lock' provides it in COTERIE_FENCE")
        private @Nullable String token;

        public void addTo(Map<String, String> headers) {
            ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Fence", token);
        }
    }

    /** The options for the precondition of a write to a strong key. */
    public static final class Condition {

        @Option(
                names = "--if-version",
                paramLabel = "V",
                description = "only if the value has this version, as 'get --json' prints it")
        private @Nullable String version;

        @Option(names = "--if-absent", description = "only if the key has no value")
        private boolean absent;

        /** Adds the condition to the headers of a write. */
        public void addTo(Map<String, String> headers, KeySpacePath space) {
            if (space == KeySpacePath.ORDINARY && (version != null || absent)) {
                throw new UsageException(
                        (absent ? "--if-absent" : "--if-version") + " needs --strong");
            }
            if (version != null && absent) {
                throw new UsageException("--if-version and --if-absent cannot be combined");
            }
            if (version != null) {
                headers.put("If-Match", "\"" + version + "\"");
            }
            if (absent) {
                headers.put("If-None-Match", "*");
            }
        }
    }
}
