package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import coterie.cli.output.StandardOutput;
import coterie.cli.records.StrongKeyExport;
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
public final class GetCommand implements Subcommand {
    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin private final ClientOptions.ReadQuorum readQuorum = new ClientOptions.ReadQuorum();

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

    @Mixin
    private final StrongOptions.FencingOption fencingToken = new StrongOptions.FencingOption();

    @Mixin private final KeyParameters keyParameters = new KeyParameters();

    @Override
    public Integer call() {
        Map<String, String> headers = consistency.headers(readQuorum);
        KeySpacePath space = strong.keySpace();
        fencingToken.addTo(headers);
        if (json && space == KeySpacePath.ORDINARY) {
            headers.put("Accept", ApiClient.OBJECT_DOCUMENT_TYPE);
        }
        String member = replica;
        String target =
                member == null
                        ? keyParameters.path(space)
                        : keyParameters.path(space)
                                + "?replica="
                                + KeyParameters.percentEncode(member);
        ApiClient.ApiResponse response = read(target, headers).warnIfStale().requireSuccess();
        try (StandardOutput console = new StandardOutput()) {
            console.write(
                    json && space == KeySpacePath.STRONG
                            ? StrongKeyExport.toExportLine(
                                    keyParameters.bucket(), keyParameters.key(), response)
                            : response.body());
            if (json || response.status() == 300) {
                console.line("");
            }
        }
        return 0;
    }

    private ApiClient.ApiResponse read(String target, Map<String, String> headers) {
        ApiClient api = client.client();
        api.requireProxyPreservesKeyPath(keyParameters.bucket(), keyParameters.key());
        if (wait == null && changed) {
            throw new UsageException("--changed needs --wait");
        }
        if (wait == null) {
            return api.request("GET", target, headers, null);
        }
        ApiClient.ApiResponse initialResponse =
                changed
                        ? api.request("GET", target, headers, null).requireSuccessOrNotFound()
                        : null;
        ClientOptions.Consistency.putIfNotNull(
                headers, "If-None-Match", initialResponse == null ? null : initialResponse.etag());
        ApiClient.ApiResponse pollResponse =
                api.longPoll(
                        target
                                + (replica == null ? "?" : "&")
                                + "wait="
                                + KeyParameters.percentEncode(wait),
                        headers);
        boolean hadValue = initialResponse != null && initialResponse.status() != 404;
        if (pollResponse.status() == 304) {
            System.err.println(
                    "coterie: warning: the wait of "
                            + wait
                            + " ran out, and the value has not changed");
        } else if (!hadValue && pollResponse.isProblem("not-found")) {
            throw ProblemException.of(pollResponse)
                    .withSuffix("; the wait of " + wait + " ran out");
        }
        return initialResponse != null && pollResponse.status() == 304
                ? initialResponse
                : pollResponse;
    }
}
