package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.PropertyRequests;
import coterie.cli.output.StandardOutput;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

@Command(
        name = "bucket",
        description = {
            "Shows or changes the properties of a bucket.",
            "Each option changes one property, and the others keep their values. It prints all of them as JSON.",
            "A change of n ends in the background; wait for it with 'status --wait-safe 10m'."
        },
        footer = "coterie bucket sessions --ttl 1h30m --overwrite true",
        mixinStandardHelpOptions = true)
public final class BucketCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Timeout timeout = new ClientOptions.Timeout();

    @Parameters(paramLabel = "BUCKET", description = "the bucket")
    private String bucket = "";

    @Option(
            names = "--n",
            paramLabel = "N",
            description = "the number of replicas of each key: 1 to 9")
    private @Nullable String n;

    @Option(
            names = "--r",
            paramLabel = "R",
            description = "the replicas that must respond to a read: a number, one, quorum or all")
    private @Nullable String r;

    @Option(
            names = "--w",
            paramLabel = "W",
            description = "the replicas that must store a write: a number, one, quorum or all")
    private @Nullable String w;

    @Option(names = "--quorum", paramLabel = "KIND", description = "strict, local or sloppy")
    private @Nullable String quorum;

    @Option(names = "--conflict", paramLabel = "MODE", description = "siblings or last-write-wins")
    private @Nullable String conflict;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "the default time to live: 1s to 36500d, or none")
    private @Nullable String ttl;

    @Option(
            names = "--changes",
            paramLabel = "TIME",
            description = "the retention of the change feed: 1h to 90d, or none")
    private @Nullable String changes;

    @Option(
            names = "--overwrite",
            arity = "0..1",
            fallbackValue = "true",
            paramLabel = "BOOL",
            description = "true: a write without a context replaces what a read would return")
    private @Nullable Boolean overwrite;

    @Option(
            names = "--forget-earlier-n",
            description =
                    "end a change of n or w at once, which can hide keys; it also ends by itself")
    private boolean forgetsEarlierN;

    @Override
    public Integer call() {
        ObjectNode patch = JsonNodeFactory.instance.objectNode();
        add(patch, "n", n);
        add(patch, "r", r);
        add(patch, "w", w);
        add(patch, "quorum", quorum);
        add(patch, "conflict", conflict);
        add(patch, "ttl", ttl);
        add(patch, "changes", changes);
        if (overwrite != null) {
            patch.put("overwrite", overwrite);
        }
        ApiClient api = client.client();
        JsonNode properties =
                patch.isEmpty() && !forgetsEarlierN
                        ? api.bucketProperties(bucket)
                        : new PropertyRequests(api, timeout.headers())
                                .patch(bucket, patch, forgetsEarlierN);
        if (n != null && r == null && w == null && !ApiClient.quorumsOverlap(properties)) {
            System.err.println(
                    "coterie: warning: r + w does not exceed n, so reads of '"
                            + bucket
                            + "' can be stale; '--r quorum --w quorum' overlap at every n");
        }
        try (StandardOutput console = new StandardOutput()) {
            console.line(properties.toString());
        }
        return 0;
    }

    private static void add(ObjectNode patch, String name, @Nullable String value) {
        if (value != null && value.matches("[0-9]{1,9}")) {
            patch.put(name, Integer.parseInt(value));
        } else if (value != null) {
            patch.put(name, value);
        }
    }
}
