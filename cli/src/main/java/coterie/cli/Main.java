package coterie.cli;

import coterie.cli.admin.CancelCommand;
import coterie.cli.admin.CompactCommand;
import coterie.cli.admin.ContinueCommand;
import coterie.cli.admin.FencingFloorCommand;
import coterie.cli.admin.LeaveCommand;
import coterie.cli.admin.RemoveCommand;
import coterie.cli.admin.ReplaceCommand;
import coterie.cli.admin.ScrubCommand;
import coterie.cli.admin.SetCommand;
import coterie.cli.admin.TokenCommand;
import coterie.cli.admin.UpgradeCommand;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.backup.BackupAllCommand;
import coterie.cli.backup.BackupCommand;
import coterie.cli.backup.RestoreAllCommand;
import coterie.cli.backup.RestoreCommand;
import coterie.cli.command.BuildVersion;
import coterie.cli.command.ExitStatus;
import coterie.cli.command.Subcommand;
import coterie.cli.command.ToolCommands;
import coterie.cli.command.UsageException;
import coterie.cli.data.BatchCommand;
import coterie.cli.data.BucketCommand;
import coterie.cli.data.BucketsCommand;
import coterie.cli.data.ChangesCommand;
import coterie.cli.data.DeleteCommand;
import coterie.cli.data.DropCommand;
import coterie.cli.data.GetCommand;
import coterie.cli.data.IncrementCommand;
import coterie.cli.data.KeysCommand;
import coterie.cli.data.PutCommand;
import coterie.cli.data.TouchCommand;
import coterie.cli.data.TransactionCommand;
import coterie.cli.data.UpdateCommand;
import coterie.cli.data.lock.LockCommand;
import coterie.cli.monitor.AdviseCommand;
import coterie.cli.monitor.RingCommand;
import coterie.cli.monitor.StalenessCommand;
import coterie.cli.monitor.StatusCommand;
import coterie.cli.monitor.TopCommand;
import coterie.cli.monitor.VerifyCommand;
import coterie.cli.node.BootstrapCommand;
import coterie.cli.node.ConfigCommand;
import coterie.cli.node.DevCommand;
import coterie.cli.node.NodeRuntime;
import coterie.cli.node.PrepareCommand;
import coterie.cli.node.ServeCommand;
import coterie.cli.output.StandardOutput;
import coterie.cli.recovery.AcceptLossCommand;
import coterie.cli.recovery.RecoverCommand;
import coterie.cli.recovery.TrustCommand;
import coterie.cli.setup.SetupCommand;
import coterie.cli.transfer.ExportAllCommand;
import coterie.cli.transfer.ExportCommand;
import coterie.cli.transfer.ImportAllCommand;
import coterie.cli.transfer.ImportCommand;
import coterie.cli.transfer.WrongInput;
import coterie.config.FileProblem;
import coterie.config.InvalidSettingException;
import coterie.config.SettingSources;
import coterie.server.directory.StartException;
import coterie.telemetry.Journal;
import coterie.telemetry.Logging;
import coterie.text.InvisibleCharacters;
import coterie.text.NameSuggester;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.Spec;
import picocli.CommandLine.TypeConversionException;
import picocli.CommandLine.UnmatchedArgumentException;
import tools.jackson.core.JacksonException;

/** The entry point of {@code ./coterie}. */
@Command(
        name = "coterie",
        description = "Runs and uses Coterie, a leaderless key-value store.",
        footer = "coterie dev",
        mixinStandardHelpOptions = true,
        versionProvider = BuildVersion.class,
        synopsisSubcommandLabel = "COMMAND")
public final class Main implements Runnable {

    private static final int USAGE = ExitStatus.USAGE.code();
    private static final int FAILED = ExitStatus.FAILED.code();

    private static final int MAX_TYPO_DISTANCE = 2;

    /** The commands that run nodes. They do not fail if standard output is closed. */
    private static final Set<String> NODE_COMMANDS = Set.of("serve", "dev");

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    private Main() {}

    @Override
    public void run() {
        throw new ParameterException(command.commandLine(), "a command is missing");
    }

    /** Runs the command that the arguments name, and exits with its status. */
    public static void main(String[] args) throws IOException {
        // Makes number formats and case conversion independent of the machine's locale.
        Locale.setDefault(Locale.ROOT);
        String garbled = findGarbledArgument(args);
        if (garbled != null) {
            System.err.println(
                    "coterie: the argument '"
                            + garbled
                            + "' is not in UTF-8, or Java runs without a UTF-8 locale, such as LC_ALL=C.UTF-8");
            System.exit(USAGE);
        }
        if (args.length > 0 && args[0].equals("serve")) {
            Journal.markPrintedErrors();
        }
        LockCommand.enableProcessControl();
        int status = run(args);
        ApiClient.closeAll();
        System.exit(status);
    }

    /**
     * Returns the first argument in which Java silently replaced undecodable bytes, or null.
     * Compares the arguments with the original bytes in /proc.
     */
    private static @Nullable String findGarbledArgument(String... args) throws IOException {
        Path cmdline = Path.of("/proc/self/cmdline");
        if (Arrays.stream(args).noneMatch(Main::mayBeGarbled) || !Files.isReadable(cmdline)) {
            return null;
        }
        // Latin-1 maps each byte to one character, so it preserves the raw bytes.
        String[] rawArguments =
                Files.readString(cmdline, StandardCharsets.ISO_8859_1).split("\0", -1);
        for (int i = 0; i < args.length; i++) {
            byte[] decoded = args[i].getBytes(StandardCharsets.UTF_8);
            if (mayBeGarbled(args[i])
                    && !new String(decoded, StandardCharsets.ISO_8859_1)
                            .equals(rawArguments[rawArguments.length - 1 - args.length + i])) {
                return args[i];
            }
        }
        return null;
    }

    private static boolean mayBeGarbled(String argument) {
        return argument.indexOf('?') >= 0 || argument.indexOf('\uFFFD') >= 0;
    }

    /** Returns all commands, including those of other modules. */
    public static CommandLine commands() {
        return commands(subcommands());
    }

    private static List<Object> subcommands() {
        List<Object> builtIn =
                List.of(
                        new SetupCommand(),
                        new BootstrapCommand(),
                        new ServeCommand(),
                        new DevCommand(),
                        new GetCommand(),
                        new PutCommand(),
                        new UpdateCommand(),
                        new IncrementCommand(),
                        new TouchCommand(),
                        new ChangesCommand(),
                        new DeleteCommand(),
                        new BatchCommand(),
                        new DropCommand(),
                        new KeysCommand(),
                        new BucketCommand(),
                        new BucketsCommand(),
                        new ExportCommand(),
                        new ImportCommand(),
                        new ExportAllCommand(),
                        new ImportAllCommand(),
                        new BackupAllCommand(),
                        new RestoreAllCommand(),
                        new BackupCommand(),
                        new RestoreCommand(),
                        new TransactionCommand(),
                        new LockCommand(),
                        new StatusCommand(),
                        new TopCommand(),
                        new VerifyCommand(),
                        new AdviseCommand(),
                        new StalenessCommand(),
                        new RingCommand(),
                        new LeaveCommand(),
                        new RemoveCommand(),
                        new ReplaceCommand(),
                        new SetCommand(),
                        new CancelCommand(),
                        new ContinueCommand(),
                        new UpgradeCommand(),
                        new FencingFloorCommand(),
                        new AcceptLossCommand(),
                        new TrustCommand(),
                        new CompactCommand(),
                        new ScrubCommand(),
                        new RecoverCommand(),
                        new ConfigCommand(),
                        new PrepareCommand(Main::run),
                        new TokenCommand(),
                        new HelpCommand(),
                        new VersionCommand());
        List<Object> all = new ArrayList<>(builtIn);
        ServiceLoader.load(Subcommand.class).forEach(all::add);
        return all;
    }

    private static CommandLine commands(List<Object> subcommands) {
        CommandLine commands = new CommandLine(new Main());
        for (Object subcommand : subcommands) {
            commands.addSubcommand(commandLine(subcommand));
        }
        ToolCommands.addPlaceholders(commands);
        HelpText.addTrailingSections(commands);
        HelpText.groupCommands(commands);
        // The put command reads its value from @FILE,
        // so picocli must not expand that as a file of arguments.
        commands.setExpandAtFiles(false);
        commands.registerConverter(Path.class, Main::localPath);
        commands.setParameterExceptionHandler((e, _) -> onUsageError(e));
        commands.setExecutionExceptionHandler(Main::onFailure);
        return commands;
    }

    private static Path localPath(String name) {
        if (FileProblem.isUrl(name)) {
            // The rest of a URL may contain a password.
            throw new TypeConversionException(
                    "it must be a local path, but starts with "
                            + name.replaceFirst("(?s)(:/+).*", "$1")
                            + ". Only the LOCATION of 'backup-all' and 'restore-all' can be in S3");
        }
        return Path.of(name);
    }

    /** Runs the command that the arguments name. */
    public static int run(String... args) {
        // Register only the requested command: picocli inspects each one by reflection, which takes
        // most of a short command's CPU time.
        List<Object> all = subcommands();
        List<Object> matching =
                all.stream()
                        .filter(subcommand -> args.length > 0 && name(subcommand).equals(args[0]))
                        .toList();
        CommandLine commands = commands(matching.isEmpty() ? all : matching);
        int status = commands.execute(args);
        if (status != 0) {
            WrongInput.explain(commands);
        }
        boolean isNode = args.length > 0 && NODE_COMMANDS.contains(args[0]);
        return status == 0 && !isNode ? checkOutput(commands) : status;
    }

    private static String name(Object command) {
        return Objects.requireNonNull(command.getClass().getAnnotation(Command.class)).name();
    }

    private static CommandLine commandLine(Object command) {
        CommandLine commandLine = new CommandLine(command);
        switch (command) {
            case BootstrapCommand _ -> BootstrapCommand.addSettings(commandLine);
            case DevCommand _ -> NodeRuntime.addUnlistedSharedSettings(commandLine);
            case ServeCommand _, ConfigCommand.Check _, ConfigCommand.Print _ ->
                    NodeRuntime.addSettings(commandLine);
            case ConfigCommand _ ->
                    commandLine
                            .addSubcommand("check", commandLine(new ConfigCommand.Check()))
                            .addSubcommand("print", commandLine(new ConfigCommand.Print()));
            default -> {}
        }
        return commandLine;
    }

    /**
     * Returns a failure status if writing to standard output failed, since not every command
     * checks.
     */
    private static int checkOutput(CommandLine commands) {
        try {
            StandardOutput.requireNoWriteError();
            return 0;
        } catch (ProblemException e) {
            commands.getErr().println(e.getMessage());
            return FAILED;
        }
    }

    /** Errors quote the user's input, whose fault may be invisible. */
    private static Consumer<String> errorPrinter(CommandLine commandLine) {
        return message -> commandLine.getErr().println(InvisibleCharacters.reveal(message));
    }

    private static int onUsageError(ParameterException e) {
        CommandLine commandLine = e.getCommandLine();
        Consumer<String> err = errorPrinter(commandLine);
        String unknown =
                e instanceof UnmatchedArgumentException unmatched
                                && !unmatched.getUnmatched().isEmpty()
                        ? unmatched.getUnmatched().getFirst()
                        : "";
        if (unknown.startsWith("--")) {
            err.accept("coterie: " + unknownOption(commandLine, unknown.split("=", 2)[0]));
            return USAGE;
        }
        boolean isCommand =
                !unknown.isEmpty()
                        && !unknown.startsWith("-")
                        && !commandLine.getSubcommands().isEmpty();
        err.accept(
                "coterie: " + (isCommand ? unknownCommand(commandLine, unknown) : e.getMessage()));
        err.accept("Try 'coterie " + path(commandLine) + "--help'.");
        return USAGE;
    }

    private static String unknownOption(CommandLine commandLine, String flag) {
        List<String> known = new ArrayList<>();
        for (OptionSpec option : commandLine.getCommandSpec().options()) {
            if (!option.hidden()) {
                known.addAll(List.of(option.names()));
            }
        }
        return "unknown option '%s'; did you mean %s?"
                .formatted(flag, SettingSources.nearestFlag(flag, known));
    }

    private static String unknownCommand(CommandLine commandLine, String name) {
        String nearest =
                NameSuggester.nearest(name, List.copyOf(commandLine.getSubcommands().keySet()));
        boolean isTypo = NameSuggester.distance(name, nearest) <= MAX_TYPO_DISTANCE;
        return "unknown command '"
                + name
                + "'"
                + (isTypo ? "; did you mean '" + nearest + "'?" : "");
    }

    private static String path(CommandLine commandLine) {
        return commandLine.getParent() == null
                ? ""
                : path(commandLine.getParent()) + commandLine.getCommandName() + " ";
    }

    private static int onFailure(Exception e, CommandLine commandLine, ParseResult parsed)
            throws Exception {
        if (e instanceof UsageException) {
            return onUsageError(new ParameterException(commandLine, e.getMessage(), e));
        }
        Logging.flush();
        Consumer<String> err = errorPrinter(commandLine);
        switch (e) {
            case RequestException failure -> err.accept(failure.describe());
            case StartException start -> err.accept("coterie: " + start.getMessage());
            case FileSystemException file ->
                    err.accept("coterie: " + file.getFile() + ": " + FileProblem.reason(file));
            case IOException failure -> err.accept("coterie: " + FileProblem.reason(failure));
            case UncheckedIOException unchecked -> {
                IOException cause = Objects.requireNonNull(unchecked.getCause());
                err.accept("coterie: " + FileProblem.reason(cause));
            }
            case JacksonException json ->
                    err.accept(
                            ProblemException.badResponse(
                                            "the response is not the expected document", json)
                                    .describe());
            case InvalidPathException name ->
                    err.accept("coterie: '" + name.getInput() + "' is not a valid file name");
            case InvalidSettingException invalid -> {
                InvisibleCharacters.reveal(String.valueOf(invalid.getMessage()))
                        .lines()
                        .forEach(error -> err.accept("coterie: " + error));
                return USAGE;
            }
            default -> throw e;
        }
        return FAILED;
    }
}
