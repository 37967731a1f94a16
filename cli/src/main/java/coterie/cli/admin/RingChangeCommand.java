package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.output.PlanText;
import coterie.cli.output.StandardOutput;
import coterie.document.PlanDocument;
import coterie.http.protocol.Json;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * The base class of commands that request a ring change. It prints the plan, and optionally waits
 * for the change to finish.
 */
public abstract class RingChangeCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(names = "--dry-run", description = "print the plan without changing anything")
    private boolean dryRun;

    @Option(names = "--wait", description = "show progress until the change has finished")
    private boolean wait;

    @Option(names = "--json", description = "print the response as JSON")
    private boolean json;

    @Option(
            names = "--timeout-ms",
            paramLabel = "MS",
            description = "the timeout for the voters to agree, in milliseconds: 1 to 60000")
    private @Nullable String timeoutMs;

    /**
     * The HTTP request for a ring change.
     *
     * @param path the path without a query
     * @param overrides the query parameters that overrule safeguards, such as {@code force}
     * @param body the fields of the JSON body, or empty for no body
     */
    public record ChangeRequest(
            String method, String path, List<String> overrides, Map<String, Object> body) {

        static ChangeRequest post(String member, String action, List<String> overrides) {
            return new ChangeRequest("POST", path(member) + "/" + action, overrides, Map.of());
        }

        public static String path(String member) {
            return "/v1/cluster/members/" + KeyParameters.percentEncode(member);
        }
    }

    abstract ChangeRequest changeRequest(ApiClient api);

    /** The members that the change is not to wait for. */
    List<String> without() {
        return List.of();
    }

    @Override
    public final Integer call() {
        ApiClient api = client.client();
        ApiClient.ApiResponse response = send(api, changeRequest(api));
        PlanDocument plan = response.as(PlanDocument.class);
        try (StandardOutput console = new StandardOutput()) {
            if (json) {
                console.write(response.body());
                console.line("");
            } else {
                PlanText.of(plan, dryRun).forEach(console::line);
            }
        }
        return wait && !dryRun ? new RingChangeWatcher(api, plan).awaitEnd() : 0;
    }

    private ApiClient.ApiResponse send(ApiClient api, ChangeRequest change) {
        StringBuilder target = new StringBuilder(change.path());
        target.append("?dryRun=").append(dryRun);
        change.overrides().forEach(name -> target.append("&").append(name).append("=true"));
        if (!without().isEmpty()) {
            target.append("&without=")
                    .append(KeyParameters.percentEncode(String.join(",", without())));
        }
        Map<String, String> headers = new LinkedHashMap<>();
        if (timeoutMs != null) {
            headers.put("Coterie-Timeout-Ms", timeoutMs);
        }
        byte[] body = change.body().isEmpty() ? new byte[0] : Json.bytes(change.body());
        return api.request(change.method(), target.toString(), headers, body);
    }
}
