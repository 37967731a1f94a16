package coterie.cli.transfer;

import coterie.config.FileProblem;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Names the right command when one has failed with another command's file. It runs only after a
 * failure, so a wrong guess never rejects valid input.
 */
public final class WrongInput {

    private WrongInput() {}

    public static void explain(CommandLine command) {
        command.getSubcommands().values().forEach(WrongInput::explain);
        CommandSpec spec = command.getCommandSpec();
        for (ArgSpec argument : spec.args()) {
            Set<InputKind> accepted = acceptedKinds(spec, argument);
            if (accepted != null) {
                argument.originalStringValues().stream()
                        .flatMap(name -> adviceFor(name, accepted).stream())
                        .findFirst()
                        .ifPresent(advice -> command.getErr().println("coterie: " + advice));
            }
        }
    }

    /** Returns null if the argument is not an input. */
    private static @Nullable Set<InputKind> acceptedKinds(CommandSpec command, ArgSpec argument) {
        String name =
                argument instanceof OptionSpec option
                        ? option.longestName()
                        : argument.paramLabel();
        return switch (command.name() + " " + name) {
            case "restore-all LOCATION" ->
                    Set.of(InputKind.CLUSTER_BACKUP, InputKind.CLUSTER_BACKUPS);
            case "import-all DIR" -> Set.of(InputKind.EXPORT);
            case "restore FILE", "export-all --from-backups" -> Set.of(InputKind.NODE_BACKUP);
            case "import FILE" ->
                    command.findOption("--table").originalStringValues().isEmpty()
                            ? Set.of(InputKind.KEYS)
                            : Set.of(InputKind.TABLE_ITEMS);
            case "recover --with" -> Set.of(InputKind.METADATA);
            case "recover --data", "serve --data", "check --data", "export-all --from-data" ->
                    Set.of(InputKind.DATA_DIRECTORY);
            case "batch FILE", "transaction FILE" -> Set.of();
            default -> null;
        };
    }

    private static Optional<String> adviceFor(String name, Set<InputKind> accepted) {
        if (FileProblem.isUrl(name)) {
            return accepted.contains(InputKind.CLUSTER_BACKUP)
                    ? Optional.empty()
                    : Optional.of(
                            "only 'coterie restore-all' reads from S3; download other files first");
        }
        try {
            Path path = Path.of(name);
            return accepted.stream().anyMatch(kind -> kind.matches(path))
                    ? Optional.empty()
                    : Stream.of(InputKind.values())
                            .filter(kind -> kind.matches(path))
                            .findFirst()
                            .map(kind -> kind.adviceFor(path));
        } catch (InvalidPathException _) {
            return Optional.empty();
        }
    }
}
