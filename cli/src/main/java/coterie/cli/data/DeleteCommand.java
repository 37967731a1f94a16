package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.RequestException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.StrongOptions;
import java.util.Map;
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
        ApiClient.ApiResponse response =
                api.request("DELETE", keyParameters.path(api, space), headers, null)
                        .requireSuccess();
        if (space == KeySpacePath.ORDINARY && !headers.containsKey("Coterie-Context")) {
            response.warnIfPartial();
            warnIfStrongKeyExists(api);
        }
        return 0;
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
        } catch (RequestException _) {
            // The delete has succeeded; this check only produces a warning.
        }
    }
}
