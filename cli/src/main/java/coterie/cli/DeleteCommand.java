package coterie.cli;

import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "delete",
        description = "Deletes a key. It succeeds whether or not the key exists.",
        footer = "coterie delete cities zurich",
        mixinStandardHelpOptions = true)
final class DeleteCommand implements Subcommand {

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
        client.client().request("DELETE", place.path(space), headers, null).successful();
        return 0;
    }
}
