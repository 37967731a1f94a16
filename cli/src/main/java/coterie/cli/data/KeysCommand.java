package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyPages;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import coterie.cli.output.StandardOutput;
import coterie.http.protocol.PercentEncoding;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "keys",
        description = {
            "Prints the keys of a bucket, one per line.",
            "Percent signs, line breaks and bytes that are not UTF-8 are printed as %%XX. 'get',"
                    + " 'put' and 'delete' accept that form."
        },
        footer = "coterie keys cities --prefix z",
        mixinStandardHelpOptions = true)
public final class KeysCommand implements Subcommand {

    private static final Pattern LINE_ENDS = Pattern.compile("\\R");

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.ReadQuorum readQuorum = new ClientOptions.ReadQuorum();

    @Mixin private final ClientOptions.Timeout timeout = new ClientOptions.Timeout();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final KeyPages pages = new KeyPages();

    @Option(
            names = "--values",
            description = "print each key with its value, as JSON; --prefix must name a collection")
    private boolean withValues;

    @Option(names = "--reverse", description = "with --values: print the highest key first")
    private boolean reverse;

    private @Nullable String lastKey;

    @Override
    public Integer call() throws IOException {
        if (reverse && !withValues) {
            throw new UsageException("--reverse requires --values");
        }
        ApiClient api = client.client();
        Map<String, String> headers = new HashMap<>(timeout.headers());
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-R", readQuorum.r());
        if (withValues) {
            printRange(api, headers);
            return 0;
        }
        boolean needsOverlap = readQuorum.r() == null && strong.keySpace() == KeySpacePath.ORDINARY;
        if (needsOverlap) {
            headers.put(ApiClient.OVERLAP_HEADER, "true");
        }
        try {
            printKeys(api, headers);
        } catch (ProblemException e) {
            // With R + W > N, the bucket's r needs the same replicas, and promises all keys.
            if (!e.hasCode("quorum-not-met")
                    || !needsOverlap
                    || ApiClient.quorumsOverlap(
                            api.bucketProperties(pages.bucket(), timeout.headers()))) {
                throw e;
            }
            pages.warning().print(String.valueOf(e.getMessage()));
            printKeys(api, timeout.headers());
        }
        if (pages.isPartial()) {
            System.err.println("coterie: warning: the listing may include deleted keys");
        }
        if (lastKey == null) {
            explainEmptyList(api);
        }
        return 0;
    }

    private void printKeys(ApiClient api, Map<String, String> headers) {
        try (StandardOutput console = new StandardOutput()) {
            pages.forEach(
                    api,
                    strong.keySpace(),
                    headers,
                    lastKey,
                    keys -> {
                        for (String key : keys) {
                            console.line(escapeLineBreaks(key));
                            lastKey = key;
                        }
                    });
        }
    }

    private void explainEmptyList(ApiClient api) {
        boolean isStrong = strong.keySpace() == KeySpacePath.STRONG;
        if (hasKeys(api, isStrong ? KeySpacePath.ORDINARY : KeySpacePath.STRONG)) {
            System.err.println(
                    "coterie: warning: there are only "
                            + (isStrong ? "ordinary keys; omit" : "strong keys; add")
                            + " --strong");
        } else if (new DynamoClient(api).isKnownTable(pages.bucket())) {
            System.err.println(
                    "coterie: warning: '"
                            + pages.bucket()
                            + "' is a DynamoDB table; use Scan of that API");
        }
    }

    private boolean hasKeys(ApiClient api, KeySpacePath space) {
        try {
            return (space == KeySpacePath.ORDINARY || api.hasStrongKeys())
                    && !api.getJson(pages.firstPageTarget(space)).path("keys").isEmpty();
        } catch (RequestException _) {
            return false; // The listing has succeeded; this check only produces a warning.
        }
    }

    private void printRange(ApiClient api, Map<String, String> headers) throws IOException {
        String firstPageTarget =
                pages.firstPageTarget(strong.keySpace()) + "&values=true&reverse=" + reverse;
        try (StandardOutput console = new StandardOutput()) {
            for (String target = firstPageTarget; target != null; ) {
                byte[] page = api.getDespiteOverload(target, headers).requireSuccess().body();
                pages.checkCoverage(page);
                String next = KeyPages.printEntries(page, console);
                target =
                        next == null
                                ? null
                                : firstPageTarget
                                        + (reverse ? "&before=" : "&after=")
                                        + KeyParameters.percentEncode(next);
            }
        }
    }

    private static String escapeLineBreaks(String key) {
        return LINE_ENDS
                .matcher(key)
                .replaceAll(end ->
                        PercentEncoding.encodeForTarget(
                                end.group().getBytes(StandardCharsets.UTF_8)));
    }
}
