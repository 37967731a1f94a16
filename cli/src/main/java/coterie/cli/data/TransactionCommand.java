package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.UnreachableException;
import coterie.cli.command.ExitStatus;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import coterie.cli.records.LookaheadReader;
import coterie.config.FileProblem;
import coterie.http.edge.ProblemCode;
import coterie.replication.api.TransactionRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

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

    /** Matches the Retry-After header that nodes send. */
    private static final long PAUSE_MILLIS = 1_000;

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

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
    public Integer call() throws InterruptedException {
        String transactionId = id == null ? UUID.randomUUID().toString() : id;
        String target = "/v1/transactions/" + KeyParameters.percentEncode(transactionId);
        Map<String, String> headers = new HashMap<>(Map.of("Content-Type", "application/json"));
        fencingToken.addTo(headers);
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Timeout-Ms", timeoutMs);
        ApiClient api = client.client();
        byte[] body = body();
        String lastError = "";
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            Thread.sleep(attempt == 0 ? 0 : PAUSE_MILLIS);
            try {
                ApiClient.ApiResponse response = api.request("PUT", target, headers, body);
                if (isOutcomeKnown(response.status())) {
                    System.out.println(
                            ResponseJson.parse(response.requireSuccess().body())
                                    .path("version")
                                    .asText());
                    return ExitStatus.SUCCESS.code();
                }
                lastError = String.valueOf(ProblemException.of(response).getMessage());
            } catch (UnreachableException e) {
                lastError = "unreachable: " + e.getMessage();
            }
        }
        throw new ProblemException(
                lastError
                        + "\nThe outcome is unknown. Run this again within 10 minutes with --id "
                        + transactionId);
    }

    /** After a 429 or 5xx response, an earlier attempt may still have taken effect. */
    private static boolean isOutcomeKnown(int status) {
        return status < ProblemCode.OVERLOADED.status();
    }

    private byte[] body() {
        try (InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file))) {
            byte[] body =
                    new LookaheadReader(in)
                            .peekStream()
                            .readNBytes(TransactionRequest.MAX_DOCUMENT_BYTES + 1);
            if (body.length > TransactionRequest.MAX_DOCUMENT_BYTES) {
                throw new ProblemException(
                        "value-too-large: "
                                + file
                                + " has more than "
                                + TransactionRequest.MAX_DOCUMENT_BYTES
                                + " bytes");
            }
            return body;
        } catch (IOException e) {
            throw new ParameterException(
                    command.commandLine(), "cannot read " + file + ": " + FileProblem.reason(e), e);
        }
    }
}
