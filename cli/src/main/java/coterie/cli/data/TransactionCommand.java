package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cluster.api.TransactionRequest;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
        name = "transaction",
        description = {
            "Changes several strong keys atomically.",
            "It prints their new version, and a line for each increment.",
            "While the outcome is unknown, it sends the transaction up to three times."
        },
        footer = "coterie transaction transfer.json --id transfer-4711",
        mixinStandardHelpOptions = true)
public final class TransactionCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();
    @Mixin private final RepeatableWrite write = new RepeatableWrite();

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "the transaction in JSON; - reads it from standard input")
    private String file = "";

    @Override
    public Integer call() {
        String target = "/v1/transactions/" + KeyParameters.percentEncode(write.id());
        ApiClient api = client.client(RepeatableWrite.MAX_ATTEMPTS);
        byte[] body = RequestFile.read(file, TransactionRequest.MAX_DOCUMENT_BYTES, bytes -> bytes);
        JsonNode result = write.send(api, "PUT", target, Map.of(), body);
        System.out.println(result.path("version").asString());
        result.path("keys").forEach(System.out::println);
        return 0;
    }
}
