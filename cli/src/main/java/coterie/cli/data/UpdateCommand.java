package coterie.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.command.Subcommand;
import coterie.cli.command.UsageException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.ExpiryOptions;
import coterie.cli.options.KeyParameters;
import coterie.http.protocol.Json;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;
import tools.jackson.databind.util.RawValue;

@Command(
        name = "update",
        description = {
            "Updates the counters, sets, registers and flags of a map.",
            "The options can be repeated. They apply atomically, and removals come first."
        },
        footer = "coterie update pages home --increment visits=1 --add tags=new",
        mixinStandardHelpOptions = true)
public final class UpdateCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();
    @Mixin private final ClientOptions.Consistency consistency = new ClientOptions.Consistency();

    @Mixin private final ClientOptions.WriteQuorum writeQuorum = new ClientOptions.WriteQuorum();

    @Option(
            names = "--increment",
            paramLabel = "FIELD=N",
            description = "add an integer to a counter")
    private List<String> increments = List.of();

    @Option(names = "--add", paramLabel = "FIELD=ELEMENT", description = "add an element to a set")
    private List<String> additions = List.of();

    @Option(
            names = "--remove",
            paramLabel = "FIELD=ELEMENT",
            description = "remove an element from a set")
    private List<String> removals = List.of();

    @Option(
            names = "--assign",
            paramLabel = "FIELD=VALUE",
            description = "set a register; a value that is not JSON is stored as a string")
    private List<String> assignments = List.of();

    @Option(names = "--enable", paramLabel = "FIELD", description = "enable a flag")
    private List<String> enabled = List.of();

    @Option(names = "--disable", paramLabel = "FIELD", description = "disable a flag")
    private List<String> disabled = List.of();

    @Option(names = "--clear", paramLabel = "FIELD", description = "remove the fields of this name")
    private List<String> cleared = List.of();

    @Option(
            names = "--request-id",
            paramLabel = "ID",
            description =
                    "a unique id, with which the update takes effect once if you repeat it within 10 minutes")
    private @Nullable String requestId;

    @Option(names = "--force", description = "ignore the bucket's ttl and last-write-wins")
    private boolean force;

    @Option(names = "--print", description = "print the map after the update")
    private boolean print;

    @Mixin private final ExpiryOptions expiry = new ExpiryOptions();
    @Mixin private final KeyParameters keyParameters = new KeyParameters();

    @Override
    public Integer call() {
        ObjectNode update = JsonNodeFactory.instance.objectNode();
        forEachPair(
                "--increment",
                increments,
                (field, amount) ->
                        increment(update.withObjectProperty("increment"), field, amount));
        forEachPair(
                "--add",
                additions,
                (field, element) ->
                        update.withObjectProperty("add").withArrayProperty(field).add(element));
        forEachPair(
                "--remove",
                removals,
                (field, element) ->
                        update.withObjectProperty("remove").withArrayProperty(field).add(element));
        forEachPair(
                "--assign",
                assignments,
                (field, value) -> assign(update.withObjectProperty("assign"), field, value));
        enabled.forEach(field -> update.withArrayProperty("enable").add(field));
        disabled.forEach(field -> update.withArrayProperty("disable").add(field));
        cleared.forEach(field -> update.withArrayProperty("clear").add(field));
        if (update.isEmpty()) {
            throw new UsageException(
                    "nothing to update: use --increment, --add, --remove, --assign, --enable, --disable or --clear");
        }
        Map<String, String> headers = consistency.headers(writeQuorum);
        headers.put("Content-Type", Json.CONTENT_TYPE);
        ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Request-Id", requestId);
        expiry.addTo(headers);
        if (print) {
            headers.put("Prefer", "return=representation");
        }
        ApiClient api = client.client();
        String target =
                keyParameters.path(api, KeySpacePath.ORDINARY) + (force ? "?force=true" : "");
        var response =
                api.request("POST", target, headers, update.toString().getBytes(UTF_8))
                        .requireSuccess();
        response.warnIfPartial();
        if (print && response.status() == 204) {
            throw new ProblemException(
                    "not-printed: the update was applied, but --print needs a node of version 0.11");
        } else if (print) {
            System.out.println(response.json());
        }
        return 0;
    }

    private void forEachPair(
            String option, List<String> pairs, BiConsumer<String, String> consumer) {
        for (String pair : pairs) {
            int equals = pair.indexOf('=');
            if (equals < 0) {
                throw new UsageException(
                        option + " '" + pair + "' has no = after the field's name");
            }
            consumer.accept(pair.substring(0, equals), pair.substring(equals + 1));
        }
    }

    private void increment(ObjectNode amounts, String field, String amount) {
        try {
            amounts.put(field, Math.addExact(amounts.path(field).asLong(), Long.parseLong(amount)));
        } catch (NumberFormatException | ArithmeticException e) {
            throw new UsageException(
                    "--increment '"
                            + field
                            + "="
                            + amount
                            + "' does not give a signed 64-bit integer",
                    e);
        }
    }

    private static void assign(ObjectNode registers, String field, String value) {
        if (Json.isValidJson(value)) {
            registers.putRawValue(field, new RawValue(value));
        } else {
            registers.put(field, value);
        }
    }
}
