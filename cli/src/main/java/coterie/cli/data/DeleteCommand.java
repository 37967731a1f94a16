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
        description = {
            "Deletes a key. It succeeds whether or not the key exists.",
            "If too few replicas respond, it fails. With a sloppy quorum or R + W <= N, it warns"
                    + " instead that earlier values may survive: repeat it once the cluster is safe."
        },
        footer = "coterie delete cities zurich",
        mixinStandardHelpOptions = true)
public final class DeleteCommand implements Subcommand {

    private static final String CONTEXT_HEADER = "Coterie-Context";

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin private final ClientOptions.WriteQuorum writeQuorum = new ClientOptions.WriteQuorum();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final StrongOptions.Condition condition = new StrongOptions.Condition();

    @Mixin
    private final StrongOptions.FencingOption fencingToken = new StrongOptions.FencingOption();

    @Mixin private final KeyParameters keyParameters = new KeyParameters();

    @Override
    public Integer call() {
        Map<String, String> headers = consistency.headers(writeQuorum);
        KeySpacePath space = strong.keySpace();
        condition.addTo(headers, space);
        fencingToken.addTo(headers);
        ApiClient api = client.client();
        boolean deletesAll = space == KeySpacePath.ORDINARY && !headers.containsKey(CONTEXT_HEADER);
        if (deletesAll
                && !headers.containsKey("Coterie-N")
                && !headers.containsKey("Coterie-Consistency")) {
            try {
                ClientOptions.Consistency.putIfNotNull(
                        headers,
                        "Coterie-R",
                        api.readQuorumForOlderNodes(keyParameters.bucket(), headers));
            } catch (ProblemException _) {
                // The bucket's r applies, and the delete reports any problem that affects it too.
            }
        }
        ApiClient.ApiResponse response =
                api.request("DELETE", keyParameters.path(api, space), headers, null)
                        .requireSuccess();
        if (deletesAll) {
            if (response.header("Coterie-Siblings") == null) {
                deleteRemainingValues(api, headers, response.context());
            }
            response.warnIfPartial();
            warnIfStrongKeyExists(api);
        }
        return 0;
    }

    /**
     * Reads the key and deletes any remaining values, because nodes before 0.5.0 delete only those
     * that the coordinator has.
     */
    private void deleteRemainingValues(
            ApiClient api, Map<String, String> headers, @Nullable String context) {
        String path = keyParameters.path(KeySpacePath.ORDINARY);
        Map<String, String> readHeaders = new HashMap<>(headers);
        ClientOptions.Consistency.putIfNotNull(readHeaders, CONTEXT_HEADER, context);
        ApiClient.ApiResponse readResponse;
        try {
            readResponse = api.request("GET", path, readHeaders, null).requireSuccessOrNotFound();
        } catch (ProblemException | UnreachableException e) {
            System.err.println(
                    "coterie: warning: values that the coordinator lacked may survive: "
                            + e.getMessage());
            return;
        }
        if (readResponse.status() != 404) {
            ClientOptions.Consistency.putIfNotNull(headers, CONTEXT_HEADER, readResponse.context());
            api.request("DELETE", path, headers, null).requireSuccess();
        }
    }

    private void warnIfStrongKeyExists(ApiClient api) {
        Map<String, String> shortTimeout = Map.of(ApiClient.TIMEOUT_HEADER, "2000");
        try {
            if (api.hasStrongKeys()
                    && api.request(
                                            "HEAD",
                                            keyParameters.path(KeySpacePath.STRONG),
                                            shortTimeout,
                                            null)
                                    .status()
                            == 200) {
                System.err.println(
                        "coterie: warning: a strong key of this name remains; add --strong");
            }
        } catch (ProblemException | UnreachableException _) {
            // The delete has succeeded; this check only produces a warning.
        }
    }
}
