package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.RequestException;
import coterie.cli.api.ResponseJson;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyPages;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import coterie.cli.output.StandardOutput;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
        name = "changes",
        description = {
            "Prints the change feed of a bucket.",
            "Each line is a JSON event, or a cursor that covers the events before it. The bucket needs the"
                    + " property 'changes'."
        },
        footer = "coterie changes carts --since now --follow",
        mixinStandardHelpOptions = true)
public final class ChangesCommand implements Subcommand {
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    @Mixin private final ClientOptions client = new ClientOptions();
    @Mixin private final StrongOptions strong = new StrongOptions();

    @Parameters(paramLabel = "BUCKET", description = "the bucket")
    private String bucket = "";

    @Option(
            names = "--since",
            paramLabel = "CURSOR",
            description = "a cursor, start for all keys, or now (default: start)")
    private String since = "start";

    @Option(
            names = "--follow",
            description = "wait for further changes instead of exiting when caught up")
    private boolean follows;

    @Option(names = "--prefix", paramLabel = "P", description = "only keys with this prefix")
    private String prefix = "";

    @Option(
            names = "--part",
            paramLabel = "I/K",
            description = "only this share of the partitions, such as 2/8")
    private String part = "1/1";

    @Override
    public Integer call() throws IOException, InterruptedException {
        ApiClient api = new ApiClient(client.builder().attempts(10).build());
        String target =
                "/v1/changes/"
                        + KeyParameters.percentEncode(bucket)
                        + "?strong="
                        + (strong.keySpace() == KeySpacePath.STRONG)
                        + "&prefix="
                        + KeyParameters.percentEncode(prefix)
                        + "&part="
                        + KeyParameters.percentEncode(part)
                        + "&wait=";
        String cursor = since;
        String wait = "0s";
        // The first request is not retried for long, so that a wrong URL is reported.
        for (boolean retriesForever = false; true; retriesForever = follows) {
            byte[] body = fetchPage(api, target, wait, cursor, retriesForever);
            JsonNode page = ResponseJson.parse(body);
            cursor = page.path("cursor").asString();
            boolean isCaughtUp = page.path("caughtUp").asBoolean();
            boolean isLastPage = isCaughtUp && !follows;
            try (StandardOutput console = new StandardOutput()) {
                KeyPages.printEntries(body, console);
                console.line("{\"cursor\":\"" + cursor + "\",\"caughtUp\":" + isCaughtUp + "}");
            }
            if (isLastPage) {
                return 0;
            }
            wait = isCaughtUp ? "30s" : page.path("events").isEmpty() ? "1s" : "0s";
        }
    }

    /**
     * @param retriesForever whether transient failures are retried until the command is stopped
     */
    private static byte[] fetchPage(
            ApiClient api, String target, String wait, String cursor, boolean retriesForever)
            throws InterruptedException {
        Map<String, String> headers = Map.of("Last-Event-ID", cursor);
        for (boolean hasFailed = false; true; hasFailed = true) {
            try {
                byte[] body =
                        api.longPoll(target + (hasFailed ? "0s" : wait), headers)
                                .requireSuccess()
                                .body();
                if (hasFailed) {
                    System.err.println("the feed continues");
                }
                return body;
            } catch (RequestException e) {
                if (!retriesForever || e.isNonRetryable()) {
                    throw e;
                }
                if (!hasFailed) {
                    System.err.println("the feed is unavailable, retrying: " + e.getMessage());
                }
                Thread.sleep(RETRY_PAUSE);
            }
        }
    }
}
