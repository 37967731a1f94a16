package coterie.cli.node;

import coterie.cli.command.ExitStatus;
import coterie.cli.command.Subcommand;
import coterie.cluster.transport.NameLookup;
import coterie.config.Configuration;
import coterie.server.HostContext;
import coterie.server.RemovalNotice;
import coterie.server.Supervisor;
import coterie.server.directory.StartException;
import coterie.telemetry.Logging;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "serve",
        description = {
            "Runs one node until it receives SIGINT or SIGTERM.",
            "A new node needs 'bootstrap' first, or --join. It prints 'ready URL' once a read and"
                    + " a write with the default settings succeed.",
            "Every setting can also be given in a file (--config) or in the environment:"
                    + " --storage.shards is storage.shards in the file, and COTERIE_STORAGE_SHARDS in"
                    + " the environment. Options override the environment, which overrides the file."
        },
        footer = "coterie serve --id n1 --data n1 --peer 127.0.0.1:9101",
        mixinStandardHelpOptions = true,
        abbreviateSynopsis = true,
        sortOptions = false)
public final class ServeCommand implements Subcommand {

    @Mixin private final NodeOptions node = new NodeOptions();

    @Override
    public Integer call() throws StartException, InterruptedException, IOException {
        NameLookup.disableCaching();
        Configuration configuration = node.configuration();
        Logging.apply(configuration.settings().telemetry());
        AtomicReference<@Nullable Supervisor> running = new AtomicReference<>();

        NodeRuntime.ShutdownHook shutdown =
                new NodeRuntime.ShutdownHook(() -> {
                    Supervisor supervisor = running.get();
                    if (supervisor != null) {
                        supervisor.stop();
                    }
                });
        try {
            HostContext host =
                    NodeRuntime.hostContext().with(notice -> onRemoval(notice, shutdown));
            Supervisor supervisor =
                    Supervisor.start(configuration.identity(), configuration.settings(), host);
            running.set(supervisor);
            if (supervisor.awaitServing()) {
                Logging.flush();
                System.out.println("ready " + supervisor.server().url());
                System.out.flush();
            }
            shutdown.await();
            return 0;
        } catch (StartException.Refused e) {
            shutdown.setStatus(ExitStatus.REMOVED_FROM_CLUSTER);
            announce(new RemovalNotice(RemovalNotice.Kind.REMOVED, String.valueOf(e.getMessage())));
            return ExitStatus.REMOVED_FROM_CLUSTER.code();
        } catch (StartException | RuntimeException e) {
            shutdown.setStatus(ExitStatus.FAILED);
            if (!node.logsJson()) {
                throw e;
            }
            LoggerFactory.getLogger(ServeCommand.class).error(e.getMessage(), e);
            return ExitStatus.FAILED.code();
        }
    }

    /** Runs on an event loop, and must end the process even if nobody reads standard error. */
    private void onRemoval(RemovalNotice notice, NodeRuntime.ShutdownHook shutdown) {
        shutdown.setStatus(
                switch (notice.kind()) {
                    case LEFT_GRACEFULLY -> ExitStatus.SUCCESS;
                    case REMOVED -> ExitStatus.REMOVED_FROM_CLUSTER;
                    case BOOTSTRAPPED_AGAIN, DUPLICATE_PROCESS, RESTART_FAILED -> ExitStatus.FAILED;
                });
        shutdown.requestAfter(() -> announce(notice));
    }

    private void announce(RemovalNotice notice) {
        if (node.logsJson()) {
            LoggerFactory.getLogger(ServeCommand.class)
                    .atLevel(
                            notice.kind() == RemovalNotice.Kind.LEFT_GRACEFULLY
                                    ? Level.INFO
                                    : Level.ERROR)
                    .log(notice.message());
        } else {
            System.err.println("coterie: " + notice.message());
        }
    }
}
