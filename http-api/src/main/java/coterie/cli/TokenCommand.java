package coterie.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "token",
        description =
                "Says who may do what. From the first token on, nobody is served without a role.",
        footer = "coterie token list",
        mixinStandardHelpOptions = true,
        subcommands = {
            TokenCommand.Create.class,
            TokenCommand.ListAll.class,
            TokenCommand.Revoke.class
        })
final class TokenCommand {

    private static String path(String name) {
        return "/v1/tokens/" + KeyParameters.encoded(name);
    }

    @Command(
            name = "create",
            description = {
                "Makes a token and prints it, this once.",
                "The name 'anonymous' gives roles to all who bring no token."
            },
            footer = "coterie token create shop --role write:carts-* --role read:prices",
            mixinStandardHelpOptions = true)
    static final class Create implements Subcommand {

        @Mixin private final ClientOptions client = new ClientOptions();

        @Parameters(paramLabel = "NAME", description = "whose it is")
        private String name = "";

        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE[:PATTERN]",
                description = "read, write or admin, on the buckets that match (default: all)")
        private List<String> roles = new ArrayList<>();

        @Option(
                names = "--certificate",
                description =
                        "make no token: the roles are for a client certificate whose CN is NAME")
        private boolean certificate;

        @Override
        public Integer call() throws IOException {
            byte[] body =
                    new JsonMapper()
                            .writeValueAsBytes(Map.of("roles", roles, "certificate", certificate));
            JsonNode made =
                    KeyPages.parse(
                            client.client()
                                    .request("PUT", path(name), Map.of(), body)
                                    .successful()
                                    .body());
            if (made.has("token")) {
                System.out.println(made.get("token").asText());
            }
            return 0;
        }
    }

    @Command(
            name = "list",
            description = {"Prints who has which roles."},
            footer = "coterie token list",
            mixinStandardHelpOptions = true)
    static final class ListAll extends DocumentCommand {

        ListAll() {
            super("/v1/tokens");
        }

        @Override
        void print(JsonNode document, Console console) {
            Table table = new Table("NAME", "KIND", "ROLES");
            for (JsonNode token : document.path("tokens")) {
                table.row(
                        token.path("name").asText(),
                        token.path("kind").asText(),
                        String.join(
                                " ",
                                token.path("roles").valueStream().map(JsonNode::asText).toList()));
            }
            table.lines().forEach(console::line);
        }
    }

    @Command(
            name = "revoke",
            description = {"Takes a name's roles away, on all nodes."},
            footer = "coterie token revoke shop",
            mixinStandardHelpOptions = true)
    static final class Revoke implements Subcommand {

        @Mixin private final ClientOptions client = new ClientOptions();

        @Parameters(paramLabel = "NAME", description = "as 'token list' prints it")
        private String name = "";

        @Override
        public Integer call() {
            client.client().request("DELETE", path(name), Map.of(), null).successful();
            return 0;
        }
    }
}
