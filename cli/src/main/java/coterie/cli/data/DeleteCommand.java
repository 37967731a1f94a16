package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.UnreachableException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "delete",
        description = "Deletes a key. It succeeds whether or not the key exists.",
        footer = "coterie delete cities zurich",
        mixinStandardHelpOptions = true)
public final class DeleteCommand implements Subcommand {

    private static final String CONTEXT = "Coterie-Context";

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin
    private final ClientOptions.Acknowledgements acknowledgements =
            new ClientOptions.Acknowledgements();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final StrongOptions.Condition condition = new StrongOptions.Condition();

    @Mixin private final StrongOptions.Fence fence = new StrongOptions.Fence();

    @Mixin private final KeyParameters place = new KeyParameters();

    @Override
    public Integer call() {
        Map<String, String> headers = consistency.headers(acknowledgements);
        KeySpacePath space = strong.space();
        condition.addTo(headers, space);
        fence.addTo(headers);
        ApiClient api = client.client();
        String context =
                api.request("DELETE", place.path(api, space), headers, null).successful().context();
        if (space == KeySpacePath.ORDINARY && !headers.containsKey(CONTEXT)) {
            deleteMissedValues(api, headers, context);
            warnOfStrongKey(api);
        }
        return 0;
    }

    /** A delete without a context covers only the values that its coordinator has. */
    private void deleteMissedValues(
            ApiClient api, Map<String, String> headers, @Nullable String context) {
        String path = place.path(KeySpacePath.ORDINARY);
        Map<String, String> read = new HashMap<>(headers);
        ClientOptions.Consistency.put(read, CONTEXT, context);
        ApiClient.ApiResponse left;
        try {
            if (!headers.containsKey("Coterie-N") && !headers.containsKey("Coterie-Consistency")) {
                read.put("Coterie-R", api.overlappingR(place.bucket(), headers));
            }
            left = api.request("GET", path, read, null).successfulOrAbsent();
        } catch (ProblemException | UnreachableException e) {
            System.err.println(
                    "coterie: warning: values that the coordinator lacked may survive: "
                            + e.getMessage());
            return;
        }
        if (left.status() != 404) {
            ClientOptions.Consistency.put(headers, CONTEXT, left.context());
            api.request("DELETE", path, headers, null).successful();
        }
    }

    private void warnOfStrongKey(ApiClient api) {
        Map<String, String> brief = Map.of(ApiClient.TIMEOUT_HEADER, "2000");
        try {
            if (api.hasStrongKeys()
                    && api.request("HEAD", place.path(KeySpacePath.STRONG), brief, null).status()
                            == 200) {
                System.err.println(
                        "coterie: warning: a strong key of this name remains; add --strong");
            }
        } catch (ProblemException | UnreachableException _) {
            // The requested delete is done.
        }
    }
}
