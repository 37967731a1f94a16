package coterie.cli.node;

import coterie.cli.command.BuildVersion;
import coterie.cli.command.ExitStatus;
import coterie.config.Setting;
import coterie.server.HostContext;
import coterie.telemetry.Logging;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.UsageMessageSpec;

/** Process set-up shared by the commands that run nodes: flags for settings, and shutdown. */
public final class NodeRuntime {

    private NodeRuntime() {}

    /** Gives the command a flag for each setting. Its help lists them by topic. */
    public static void addSettings(CommandLine line) {
        List<OptionSpec> commandOptions = List.copyOf(line.getCommandSpec().options());
        Map<Setting.Topic, List<OptionSpec>> settings = new EnumMap<>(Setting.Topic.class);
        for (Setting setting : Setting.values()) {
            OptionSpec option = option(setting);
            line.getCommandSpec().addOption(option);
            settings.computeIfAbsent(setting.topic(), _ -> new ArrayList<>()).add(option);
        }
        listInHelp(line, commandOptions, settings);
    }

    /**
     * Gives the command a flag for each setting that all nodes can share. Its help omits them. They
     * are not marked as hidden, because a mistyped flag would then get no suggestion.
     */
    public static void addUnlistedSharedSettings(CommandLine line) {
        List<OptionSpec> commandOptions = List.copyOf(line.getCommandSpec().options());
        for (Setting setting : Setting.values()) {
            if (!setting.isNodeSpecific()) {
                line.getCommandSpec().addOption(option(setting));
            }
        }
        listInHelp(line, commandOptions, Map.of());
    }

    private static void listInHelp(
            CommandLine line,
            List<OptionSpec> commandOptions,
            Map<Setting.Topic, List<OptionSpec>> settings) {
        line.getHelpSectionMap()
                .put(
                        UsageMessageSpec.SECTION_KEY_OPTION_LIST,
                        help -> {
                            StringBuilder list = new StringBuilder();
                            list.append(help.optionListExcludingGroups(commandOptions));
                            settings.forEach((topic, options) ->
                                    list.append("\n" + topic.title() + ":\n")
                                            .append(help.optionListExcludingGroups(options)));
                            return list.toString();
                        });
    }

    private static OptionSpec option(Setting setting) {
        String defaultText =
                setting.defaultValue() == null ? "" : " (default: " + setting.defaultValue() + ")";
        return OptionSpec.builder("--" + setting.key())
                .type(String.class)
                .arity(setting.isBoolean() ? "0..1" : "1")
                .fallbackValue(setting.isBoolean() ? "true" : "")
                .paramLabel("VALUE")
                .description(setting.description().replace("%", "%%") + defaultText)
                .build();
    }

    /**
     * Gives a node one core for each event loop, and reserves one for other work
     * (docs/decisions.md). A violated invariant halts the process, so that nothing acts on corrupt
     * state.
     */
    static HostContext hostContext() throws IOException {
        return new HostContext(
                Math.max(1, Runtime.getRuntime().availableProcessors() - 1),
                BuildVersion.current(),
                error -> {
                    Logging.logFatal("an invariant was violated; the process exits", error);
                    Runtime.getRuntime().halt(ExitStatus.FAILED.code());
                });
    }

    /** The action that runs at shutdown. */
    interface ShutdownAction {
        void run() throws InterruptedException;
    }

    /**
     * Shuts the process down exactly once, whether a signal, a command or the program itself
     * requests it.
     */
    static final class ShutdownHook {

        private final AtomicInteger status = new AtomicInteger();
        private final CountDownLatch requested = new CountDownLatch(1);

        /** Runs the action on a signal or a normal exit, and then halts with the exit status. */
        ShutdownHook(ShutdownAction action) {
            Runtime.getRuntime()
                    .addShutdownHook(
                            new Thread(
                                    () -> {
                                        try {
                                            action.run();
                                        } catch (InterruptedException | RuntimeException e) {
                                            System.getLogger(NodeRuntime.class.getName())
                                                    .log(
                                                            System.Logger.Level.ERROR,
                                                            "the node did not stop cleanly",
                                                            e);
                                            status.compareAndSet(
                                                    ExitStatus.SUCCESS.code(),
                                                    ExitStatus.FAILED.code());
                                        }
                                        Logging.flush();
                                        // Without halt, the exit status would report the signal
                                        // even after a graceful shutdown.
                                        Runtime.getRuntime().halt(status.get());
                                    },
                                    "stop"));
        }

        void setStatus(ExitStatus value) {
            status.set(value.code());
        }

        /** Requests the shutdown, which makes {@link #await} return. */
        void request() {
            requested.countDown();
        }

        /**
         * Prints the reason, and then requests the shutdown. Neither the caller nor the shutdown
         * depends on a reader of the output.
         */
        void requestAfter(Runnable printReason) {
            var _ =
                    Logging.whenFlushed(Logging.FLUSH_TIMEOUT)
                            .thenRunAsync(printReason, Thread.ofPlatform().daemon()::start)
                            .orTimeout(2 * Logging.FLUSH_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                            .whenComplete((_, _) -> request());
        }

        void await() throws InterruptedException {
            requested.await();
        }
    }
}
