package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.RequestException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import coterie.cluster.api.TransactionRequest;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "transaction",
        description = {
            "Changes several strong keys atomically.",
            "It prints their new version. While the outcome is unknown, it sends the transaction up to three times."
        },
        footer = "coterie transaction transfer.json --id transfer-4711",
        mixinStandardHelpOptions = true)
public final class TransactionCommand implements Subcommand {

    private static final int MAX_ATTEMPTS = 3;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--id",
            paramLabel = "ID",
            description =
                    "the transaction id; retries with the same id take effect once for 10 minutes (default: random)")
    private @Nullable String id;

    @Mixin
    private final StrongOptions.FencingOption fencingToken = new StrongOptions.FencingOption();

    @Option(
            names = "--timeout-ms",
            paramLabel = "MS",
            description = "the timeout of each attempt in milliseconds: 1 to 60000 (default: 5000)")
    private @Nullable String timeoutMs;

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "the transaction in JSON; - reads it from standard input")
    private String file = "";

    @Override
    public Integer call() {
        String transactionId = id == null ? UUID.randomUUID().toString() : id;
        String target = "/v1/transactions/" + KeyParameters.percentEncode(transactionId);
        Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json"));
        fencingToken.addTo(headers);
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Timeout-Ms", timeoutMs);
        // The client resends the request, because its id makes that safe.
        ApiClient api = client.client(MAX_ATTEMPTS);
        byte[] body = RequestFile.read(file, TransactionRequest.MAX_DOCUMENT_BYTES, bytes -> bytes);
        try {
            System.out.println(
                    api.request("PUT", target, headers, body).json().path("version").asText());
            return 0;
        } catch (RequestException e) {
            // After a 429 or 5xx response, an earlier attempt may still have taken effect.
            throw e.isNonRetryable()
                    ? e
                    : e.withSuffix(
                            "\nThe outcome is unknown. Run this again within 10 minutes with --id "
                                    + transactionId);
        }
    }
}
