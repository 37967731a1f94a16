package coterie.cli;

import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "get",
        description = {
            "Prints the value of a key.",
            "If concurrent writes have left several values (siblings), it prints the object document with all of them."
        },
        footer = "coterie get cities zurich",
        mixinStandardHelpOptions = true)
final class GetCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin private final ClientOptions.Replies replies = new ClientOptions.Replies();

    @Option(
            names = "--replica",
            paramLabel = "ID",
            description = "print only what this member stores")
    private @Nullable String replica;

    @Option(names = "--json", description = "print the object document, even for a single value")
    private boolean json;

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final StrongOptions.Fence fence = new StrongOptions.Fence();

    @Mixin private final KeyParameters place = new KeyParameters();

    @Override
    public Integer call() {
        Map<String, String> headers = consistency.headers(replies);
        KeySpacePath space = strong.space();
        fence.addTo(headers);
        if (json && space == KeySpacePath.ORDINARY) {
            headers.put("Accept", ApiClient.OBJECT_DOCUMENT);
        }
        String member = replica;
        String target =
                member == null
                        ? place.path(space)
                        : place.path(space) + "?replica=" + KeyParameters.encoded(member);
        ApiClient.ApiResponse answer =
                client.client().request("GET", target, headers, null).successful();
        try (StandardOutput console = new StandardOutput()) {
            console.write(
                    json && space == KeySpacePath.STRONG
                            ? StrongLine.of(place.bucket(), place.key(), answer)
                            : answer.body());
            if (json || answer.status() == 300) {
                console.line("");
            }
        }
        return 0;
    }
}
