package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.ExpiryOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.RemovedOption;
import coterie.cli.options.StrongOptions;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "touch",
        description = "Changes the expiry of a key's value.",
        footer = "coterie touch sessions ann --ttl 30m",
        modelTransformer = RemovedOption.IfAbsent.class,
        mixinStandardHelpOptions = true)
public final class TouchCommand implements Subcommand {
    @Mixin private final ClientOptions client = new ClientOptions();
    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin private final ClientOptions.WriteQuorum writeQuorum = new ClientOptions.WriteQuorum();

    @Mixin private final ExpiryOptions expiry = new ExpiryOptions();
    @Mixin private final StrongOptions strong = new StrongOptions();
    @Mixin private final StrongOptions.Condition condition = new StrongOptions.Condition();

    @Mixin
    private final StrongOptions.FencingOption fencingToken = new StrongOptions.FencingOption();

    @Mixin private final KeyParameters keyParameters = new KeyParameters();

    @Override
    public Integer call() {
        if (!expiry.isSet()) {
            throw new UsageException("touch needs --ttl or --expires");
        }
        Map<String, String> headers = consistency.headers(writeQuorum);
        KeySpacePath space = strong.keySpace();
        condition.addTo(headers, space);
        fencingToken.addTo(headers);
        expiry.addTo(headers);
        ApiClient api = client.client();
        api.request("PATCH", keyParameters.path(api, space), headers, null)
                .warnIfStale()
                .requireSuccess();
        return 0;
    }
}
