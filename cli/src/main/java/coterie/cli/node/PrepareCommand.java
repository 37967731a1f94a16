package coterie.cli.node;

import coterie.cli.api.ProblemException;
import coterie.cli.command.Subcommand;
import coterie.client.Coterie;
import java.time.Duration;
import java.util.List;
import java.util.function.ToIntFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Provides the help text and the training workload of {@code prepare}. The launcher script creates
 * the JVM's ahead-of-time (AOT) caches.
 */
@Command(
        name = "prepare",
        description = {
            "Creates AOT caches, with which commands and nodes start faster.",
            "It runs a temporary cluster on 127.0.0.1 for about a minute. The caches are stored"
                    + " beside the jars and fit only the current JDK, so repeat it after a JDK upgrade."
        },
        footer = "coterie prepare",
        mixinStandardHelpOptions = true)
public final class PrepareCommand implements Subcommand {

    @Option(names = "--train-seconds", hidden = true, description = "the duration of the load")
    private int seconds = 1;

    @Option(
            names = "--train",
            arity = "1..*",
            hidden = true,
            description = "the nodes of the temporary cluster")
    private List<String> urls = List.of();

    private final ToIntFunction<String[]> runner;

    /**
     * @param runner runs a command line and returns its exit status
     */
    public PrepareCommand(ToIntFunction<String[]> runner) {
        this.runner = runner;
    }

    @Override
    public Integer call() throws InterruptedException {
        if (urls.isEmpty()) {
            throw new ProblemException(
                    "failed: prepare needs the launcher 'coterie' and the jars beside it");
        }
        for (String command :
                List.of("put b k value", "get b k", "keys b", "delete b k", "status")) {
            int status = runner.applyAsInt((command + " --url " + urls.getFirst()).split(" ", -1));
            if (status != 0) {
                return status;
            }
        }
        // Without direct routing, the nodes also forward requests.
        Coterie.Builder builder = Coterie.builder(urls.toArray(String[]::new)).directRouting(false);
        try (Coterie sharing = builder.build();
                Coterie plain = builder.shareRequests(false).build()) {
            TrainingLoad.run(
                    List.of(sharing.blocking(), plain.blocking()), Duration.ofSeconds(seconds));
        }
        return 0;
    }
}
