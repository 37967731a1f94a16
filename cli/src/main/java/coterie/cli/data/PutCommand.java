package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.ExpiryOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import coterie.config.FileProblem;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "put",
        description = "Stores a value under a key.",
        footer = "coterie put cities zurich '{\"people\":443000}' --json",
        mixinStandardHelpOptions = true)
public final class PutCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin private final ClientOptions.WriteQuorum writeQuorum = new ClientOptions.WriteQuorum();

    @Option(
            names = "--content-type",
            paramLabel = "TYPE",
            description =
                    "the content type (default: text/plain; charset=utf-8 for VALUE,"
                            + " application/octet-stream for - and @FILE)")
    private @Nullable String contentType;

    @Option(names = "--json", description = "the same as --content-type application/json")
    private boolean json;

    @Option(
            names = "--overwrite",
            negatable = true,
            description =
                    "without --context, replace the key's values instead of adding a sibling"
                            + " (default: the bucket's overwrite)")
    private @Nullable Boolean overwrite;

    @Mixin private final ExpiryOptions expiry = new ExpiryOptions();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final StrongOptions.Condition condition = new StrongOptions.Condition();

    @Mixin
    private final StrongOptions.FencingOption fencingToken = new StrongOptions.FencingOption();

    @Mixin private final KeyParameters keyParameters = new KeyParameters();

    @Parameters(
            index = "2",
            paramLabel = "VALUE",
            description = "the value; - reads it from standard input, @FILE from a file")
    private String value = "";

    @Override
    public Integer call() {
        boolean literal = !value.equals("-") && !value.startsWith("@");
        Map<String, String> headers = consistency.headers(writeQuorum);
        String type = contentType;
        if (type == null) {
            type =
                    json
                            ? "application/json"
                            : literal ? "text/plain; charset=utf-8" : "application/octet-stream";
        }
        headers.put("Content-Type", type);
        KeySpacePath space = strong.keySpace();
        condition.addTo(headers, space);
        fencingToken.addTo(headers);
        expiry.addTo(headers);
        if (overwrite != null) {
            headers.put("Coterie-Overwrite", overwrite.toString());
        }
        ApiClient api = client.client();
        api.request("PUT", keyParameters.path(api, space), headers, bytes())
                .requireSuccess()
                .warnIfPartial();
        return 0;
    }

    private byte[] bytes() {
        try {
            if (value.equals("-") || value.equals("@-")) {
                return System.in.readAllBytes();
            }
            return value.startsWith("@")
                    ? Files.readAllBytes(Path.of(value.substring(1)))
                    : value.getBytes(StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UsageException("cannot read " + value + ": " + FileProblem.reason(e), e);
        }
    }
}
