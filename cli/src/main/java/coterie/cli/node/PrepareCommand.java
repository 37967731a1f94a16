package coterie.cli.node;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.command.Subcommand;
import java.util.List;
import java.util.Map;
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
            "It runs a temporary cluster on 127.0.0.1 for about 20 seconds. The caches are stored"
                    + " beside the jars and fit only the current JDK, so repeat it after a JDK upgrade."
        },
        footer = "coterie prepare",
        mixinStandardHelpOptions = true)
public final class PrepareCommand implements Subcommand {

    private static final int ROUNDS = 100;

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
    public Integer call() {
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
        List<ApiClient> nodes = urls.stream().map(ApiClient::new).toList();
        for (int round = 0; round < ROUNDS; round++) {
            ApiClient node = nodes.get(round % nodes.size());
            for (String path :
                    List.of("/v1/kv/training/" + round, "/v1/strong/training/" + round)) {
                node.request("PUT", path, Map.of(), new byte[1024]);
                node.get(path);
            }
        }
        return 0;
    }
}
