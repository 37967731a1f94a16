package coterie.cli.data.lock;

import coterie.cli.api.ApiClient;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.text.Quantities;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "lock",
        description = {
            "Runs a command while holding a lock.",
            "The command receives the fencing token in COTERIE_FENCE, and its exit status becomes"
                    + " the exit status of 'lock'. If the lock is lost, the command gets SIGTERM, and"
                    + " then SIGKILL before another client can acquire the lock. The lock is"
                    + " held until all processes of the command have ended."
        },
        footer = "coterie lock backup --ttl 30s --wait 5m -- ./backup.sh --all",
        mixinStandardHelpOptions = true)
public final class LockCommand implements Subcommand {

    private static volatile boolean isProcessControlEnabled;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "how long the lock is held without a renewal: 1s to 1h (default: 10s)")
    private String ttl = "10s";

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "how long to wait if the lock is held (default: do not wait)")
    private String timeout = "0s";

    @Option(
            names = "--owner",
            paramLabel = "TEXT",
            description =
                    "the holder's name, which other clients see (default: user, host and process)")
    private @Nullable String owner;

    @Parameters(
            index = "0",
            paramLabel = "NAME",
            description =
                    "the name of the lock: 1 to 64 of A-Z, a-z, 0-9, '.', '_', '-', ':' and '/'")
    private String name = "";

    @Parameters(
            index = "1..*",
            arity = "1..*",
            paramLabel = "COMMAND",
            description = "the command to run and its arguments; write -- before it")
    private List<String> commandArguments = List.of();

    /**
     * Allows {@code lock} to install signal handlers and adopt orphaned processes. This affects the
     * whole JVM, so it must stay disabled when the command is embedded in another program.
     */
    public static void enableProcessControl() {
        isProcessControlEnabled = true;
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        parseDuration("--ttl", ttl);
        Duration wait = parseDuration("--wait", timeout);
        ApiClient api = client.client();
        // Both are created first, so that their start-up does not use up the lock's TTL.
        try (Watchdog watchdog = Watchdog.start();
                ProcessTree processes = new ProcessTree(isProcessControlEnabled)) {
            HeldLock lock =
                    HeldLock.acquire(api, name, owner == null ? defaultOwner() : owner, ttl, wait);
            return run(new GuardedCommand(processes, watchdog, lock), lock.fencingToken());
        }
    }

    private int run(GuardedCommand guard, long fencingToken) throws InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(commandArguments).inheritIO();
        builder.environment().put("COTERIE_FENCE", name + "=" + fencingToken);
        restoreLocale(builder.environment());
        try {
            return guard.run(builder);
        } catch (IOException e) {
            // The JDK puts the system's reason in parentheses, after an error number.
            String reason =
                    String.valueOf(e.getMessage()).replaceFirst("(?s).*\\((.*)\\)\\s*$", "$1");
            throw new UsageException(
                    "cannot run '" + commandArguments.getFirst() + "': " + reason, e);
        }
    }

    /** The launcher overrides LC_ALL for Java, but the command must get the caller's value. */
    private static void restoreLocale(Map<String, String> environment) {
        String callerLocale = environment.remove("CALLERS_LC_ALL");
        if (callerLocale != null) {
            environment.compute("LC_ALL", (_, _) -> callerLocale.isEmpty() ? null : callerLocale);
        }
    }

    private static Duration parseDuration(String option, String text) {
        try {
            return Quantities.parseDuration(text);
        } catch (IllegalArgumentException e) {
            throw new UsageException(option + " '" + text + "' " + e.getMessage(), e);
        }
    }

    private static String defaultOwner() {
        String host;
        try {
            host = "@" + Files.readString(Path.of("/etc/hostname")).strip();
        } catch (IOException e) {
            host = ""; // not every system has the file
        }
        return System.getProperty("user.name")
                + host
                + ", process "
                + ProcessHandle.current().pid();
    }
}
