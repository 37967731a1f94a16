package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import coterie.cli.output.StandardOutput;
import coterie.cli.records.StrongLine;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

@Command(
        name = "get",
        description = {
            "Prints the value of a key.",
            "If concurrent writes have left several values (siblings), it prints the object document with all of them."
        },
        footer = "coterie get cities zurich",
        mixinStandardHelpOptions = true)
public final class GetCommand implements Subcommand {
    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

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

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "wait up to this time, at most 50s, for the key to have a value")
    private @Nullable String wait;

    @Option(
            names = "--changed",
            description = "with --wait: wait for the current value to change or be deleted")
    private boolean changed;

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
        ApiClient.ApiResponse answer = read(target, headers).successful();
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

    private ApiClient.ApiResponse read(String target, Map<String, String> headers) {
        ApiClient api = client.client();
        api.requireIntactPath(place.bucket(), place.key());
        if (wait == null && changed) {
            throw new ParameterException(command.commandLine(), "--changed needs --wait");
        }
        if (wait == null) {
            return api.request("GET", target, headers, null);
        }
        ApiClient.ApiResponse before =
                changed ? api.request("GET", target, headers, null).successfulOrAbsent() : null;
        ClientOptions.Consistency.put(
                headers, "If-None-Match", before == null ? null : before.tag());
        ApiClient.ApiResponse after =
                api.waitingGet(
                        target
                                + (replica == null ? "?" : "&")
                                + "wait="
                                + KeyParameters.encoded(wait),
                        headers);
        return before != null && after.status() == 304 ? before : after;
    }
}
