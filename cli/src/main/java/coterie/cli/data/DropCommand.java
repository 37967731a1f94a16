package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.CoverageWarning;
import coterie.cli.options.KeyParameters;
import coterie.client.internal.DeleteCursor;
import coterie.cluster.metadata.Grant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;

@Command(
        name = "drop",
        description = {
            "Deletes a bucket with all its keys and its properties.",
            "Keys that are written meanwhile may survive. An interrupted drop can be repeated."
        },
        footer = "coterie drop sessions --prefix test- --yes",
        mixinStandardHelpOptions = true)
public final class DropCommand implements Subcommand {

    private static final String READ_QUORUM_HEADER = "Coterie-R";

    /** A page fails after this many consecutive attempts that deleted nothing. */
    private static final int MAX_ATTEMPTS = 3;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Quorums quorums = new ClientOptions.Quorums();

    @Option(
            names = "--prefix",
            paramLabel = "P",
            description =
                    "delete only the keys that start with this prefix, and keep the properties")
    private @Nullable String prefix;

    @Option(names = "--yes", description = "do not ask for confirmation")
    private boolean isConfirmed;

    @Parameters(index = "0", paramLabel = "BUCKET", description = "the bucket")
    private String bucket = "";

    /** The number of keys deleted so far, excluding those that the current cursor has counted. */
    private long deleted;

    private boolean canRetryWithDefaultReadQuorum;

    private final CoverageWarning warning = new CoverageWarning("keys may survive");

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (prefix != null && prefix.isEmpty()) {
            // An empty prefix is more likely an unset shell variable
            // than a request to delete everything.
            throw new UsageException("--prefix is empty; omit it to delete the whole bucket");
        }
        ApiClient api = client.client();
        api.requireRole(prefix == null ? Grant.Role.ADMIN : Grant.Role.WRITE, List.of(bucket));
        confirm();
        long hints = api.pendingHintCount();
        Map<String, String> headers = quorums.headers();
        // Read from all replicas by default: after a sloppy-quorum write or a write with a low W,
        // only one primary may have the key.
        canRetryWithDefaultReadQuorum = headers.putIfAbsent(READ_QUORUM_HEADER, "all") == null;
        long ordinaryCount = deleteKeys(api, KeySpacePath.ORDINARY, headers);
        canRetryWithDefaultReadQuorum = false;
        long strongCount =
                api.hasStrongKeys()
                        ? deleteKeys(api, KeySpacePath.STRONG, quorums.timeoutHeaders())
                        : 0;
        System.out.println(
                "deleted keys: " + ordinaryCount + " ordinary, " + strongCount + " strong");
        if (hints > 0) {
            System.err.println(
                    "coterie: warning: pending hints, whose writes survive unless a primary had them: "
                            + hints);
        }
        if (!warning.missingRegions().isEmpty()
                && !"local".equalsIgnoreCase(headers.get("Coterie-Quorum"))) {
            throw new ProblemException(
                    "incomplete: the keys that exist only in "
                            + String.join(", ", warning.missingRegions())
                            + " remain, and so do the bucket's properties;"
                            + " repeat the command when 'status' is safe, "
                            + "or limit it to this region with --quorum local");
        }
        if (prefix == null) {
            deleteProperties(api);
        }
        if (deleted == 0 && new DynamoClient(api).isKnownTable(bucket)) {
            throw new ProblemException(
                    "not-dropped: '"
                            + bucket
                            + "' is a DynamoDB table; use DeleteTable of that API");
        }
        return 0;
    }

    private void confirm() throws IOException {
        if (isConfirmed) {
            return;
        }
        System.err.print(
                (prefix == null
                                ? "Delete all keys and the properties of '" + bucket + "'?"
                                : "Delete all keys of '"
                                        + bucket
                                        + "' that start with '"
                                        + prefix
                                        + "'?")
                        + " This cannot be undone. [y/N] ");
        String reply =
                new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))
                        .readLine();
        if (!Objects.requireNonNullElse(reply, "").strip().matches("(?i)y|yes")) {
            throw new ProblemException(
                    (reply == null ? "\n" : "")
                            + "cancelled: nothing was deleted; --yes skips the question");
        }
    }

    private long deleteKeys(ApiClient api, KeySpacePath space, Map<String, String> headers)
            throws InterruptedException {
        long before = deleted;
        DeleteCursor cursor =
                new DeleteCursor(
                        space.path(bucket), prefix, KeyParameters::percentEncode, MAX_ATTEMPTS);
        while (cursor.advance(deletePage(api, cursor, headers))) {
            System.err.println("deleted " + (deleted + cursor.deletedCount()) + " so far");
        }
        deleted += cursor.deletedCount();
        return deleted - before;
    }

    /** Sends the cursor's request until it succeeds, and returns the response document. */
    private JsonNode deletePage(ApiClient api, DeleteCursor cursor, Map<String, String> headers)
            throws InterruptedException {
        String target = cursor.target();
        while (true) {
            ApiClient.ApiResponse response = api.bulkRequest("DELETE", target, headers);
            if (canRetryWithDefaultReadQuorum && response.isProblem("quorum-not-met")) {
                canRetryWithDefaultReadQuorum = false;
                headers.remove(READ_QUORUM_HEADER);
                deleted += problem(response).path("deleted").asLong();
                warning.print(
                        "a replica is unavailable, and may have keys that fewer than the bucket's w primaries stored");
                response = api.bulkRequest("DELETE", target, headers);
            }
            boolean isTransient = response.status() == 429 || response.status() == 503;
            if (!isTransient) {
                JsonNode page = response.json();
                if (!page.has("deleted")) {
                    throw ProblemException.badResponse(
                            "the response has no number of deleted keys", null);
                }
                warning.check(page);
                if (page.path("partial").asBoolean()) {
                    warning.print("too few replicas responded");
                }
                return page;
            }
            if (!cursor.recordFailure(problem(response))) {
                throw ProblemException.of(response)
                        .withSuffix(
                                "\nDeleted keys: "
                                        + (deleted + cursor.deletedCount())
                                        + ". Run the command again to continue."
                                        + (target.startsWith(KeySpacePath.ORDINARY.path(bucket))
                                                        && response.isProblem("quorum-not-met")
                                                ? " A lower --r or --w may succeed, but can miss keys."
                                                : ""));
            }
            Thread.sleep(DeleteCursor.RETRY_PAUSE);
        }
    }

    /** The problem document, or a missing node for a proxy's error page. */
    private static JsonNode problem(ApiClient.ApiResponse failure) {
        return "application/problem+json".equals(failure.contentType())
                ? ResponseJson.parse(failure.body())
                : MissingNode.getInstance();
    }

    private void deleteProperties(ApiClient api) {
        String target = "/v1/buckets/" + KeyParameters.percentEncode(bucket);
        try {
            api.request("DELETE", target, quorums.timeoutHeaders(), null).requireSuccess();
        } catch (ProblemException e) {
            throw e.withSuffix("\nThe keys are deleted, but any properties of the bucket remain.");
        }
    }
}
