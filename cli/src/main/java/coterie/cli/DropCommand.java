package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.replication.agreed.Grant;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "drop",
        description = {
            "Deletes a bucket with all its keys and its properties.",
            "Keys that are written meanwhile may survive. An interrupted drop can be repeated."
        },
        footer = "coterie drop sessions --prefix test- --yes",
        mixinStandardHelpOptions = true)
final class DropCommand implements Subcommand {

    private static final String R = "Coterie-R";

    /** A page fails after so many attempts in a row that deleted nothing. */
    private static final int MAX_ATTEMPTS = 3;

    /** As long as a node asks for by Retry-After. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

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

    private long deleted;
    private boolean mayLowerR;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (prefix != null && prefix.isEmpty()) {
            // It is more likely an unset shell variable than a wish to delete everything.
            throw new ParameterException(
                    command.commandLine(), "--prefix is empty; omit it to delete the whole bucket");
        }
        ApiClient api = client.client();
        api.requireRole(prefix == null ? Grant.Role.ADMIN : Grant.Role.WRITE, List.of(bucket));
        confirm();
        long hints = api.pendingHints();
        Map<String, String> headers = quorums.headers();
        // A single primary may hold a key, after a sloppy write or one with a low W.
        mayLowerR = headers.putIfAbsent(R, "all") == null;
        long ordinary = deleteKeys(api, KeySpacePath.ORDINARY, headers);
        mayLowerR = false;
        long strong =
                api.hasStrongKeys() ? deleteKeys(api, KeySpacePath.STRONG, quorums.timeout()) : 0;
        System.out.println("deleted keys: " + ordinary + " ordinary, " + strong + " strong");
        if (hints > 0) {
            System.err.println(
                    "coterie: warning: pending hints, whose writes survive unless a primary had them: "
                            + hints);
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
        String target =
                space.path(bucket)
                        + (prefix == null
                                ? "?all=true"
                                : "?prefix=" + KeyParameters.encoded(prefix));
        String after = deletePage(api, target, headers);
        while (after != null) {
            System.err.println("deleted " + deleted + " so far");
            after = deletePage(api, target + "&after=" + KeyParameters.encoded(after), headers);
        }
        return deleted - before;
    }

    /** Returns the key after which to continue, or null after the last page. */
    private @Nullable String deletePage(ApiClient api, String target, Map<String, String> headers)
            throws InterruptedException {
        for (int failures = 0; true; Thread.sleep(PAUSE)) {
            ApiClient.ApiResponse response = api.slowRequest("DELETE", target, headers);
            if (mayLowerR && response.isProblem("quorum-not-met")) {
                mayLowerR = false;
                headers.remove(R);
                deleted += deletedBefore(response);
                System.err.println(
                        "coterie: warning: a replica is unavailable, so keys that fewer than the"
                                + " bucket's w primaries stored may survive");
                response = api.slowRequest("DELETE", target, headers);
            }
            if (response.status() == 405) {
                throw ProblemException.of(response)
                        .with("; drop needs a node of version 0.3.0 or later");
            }
            boolean isTransient = response.status() == 429 || response.status() == 503;
            if (!isTransient) {
                JsonNode page = ResponseJson.parse(response.successful().body());
                if (!page.has("deleted")) {
                    throw ProblemException.badResponse(
                            "the response has no number of deleted keys", null);
                }
                deleted += page.get("deleted").asLong();
                return page.path("next").textValue();
            }
            long some = deletedBefore(response);
            deleted += some;
            failures = some > 0 ? 0 : failures + 1;
            if (failures == MAX_ATTEMPTS) {
                throw ProblemException.of(response)
                        .with(
                                "\nDeleted keys: "
                                        + deleted
                                        + ". Run the command again to continue."
                                        + (target.startsWith(KeySpacePath.ORDINARY.path(bucket))
                                                        && response.isProblem("quorum-not-met")
                                                ? " A lower --r or --w may succeed, but can miss keys."
                                                : ""));
            }
        }
    }

    /** How many keys a failed page deleted. A proxy's error page says nothing of that. */
    private static long deletedBefore(ApiClient.ApiResponse failure) {
        return "application/problem+json".equals(failure.contentType())
                ? ResponseJson.parse(failure.body()).path("deleted").asLong()
                : 0;
    }

    private void deleteProperties(ApiClient api) {
        String target = "/v1/buckets/" + KeyParameters.encoded(bucket) + "?forget=earlier-n";
        try {
            api.request("DELETE", target, quorums.timeout(), null).successful();
        } catch (ProblemException e) {
            throw e.with("\nThe keys are deleted, but any properties of the bucket remain.");
        }
    }
}
