package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.RequestException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.DocumentCommand;
import coterie.cli.options.KeyParameters;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import coterie.document.TokensDocument;
import coterie.document.TokensDocument.Holder;
import coterie.http.protocol.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "token",
        description = "Manages access tokens and roles.",
        footer = "coterie token list",
        mixinStandardHelpOptions = true,
        subcommands = {
            TokenCommand.Create.class,
            TokenCommand.ListAll.class,
            TokenCommand.Rotate.class,
            TokenCommand.Revoke.class
        })
public final class TokenCommand {

    private static String path(String name) {
        return "/v1/tokens/" + KeyParameters.percentEncode(name);
    }

    private static void revoke(ApiClient api, String path) {
        api.request("DELETE", path, Map.of(), null).requireSuccess();
    }

    @Command(
            name = "create",
            description = {
                "Creates an access token and prints it once.",
                "After the first token exists, every request needs a role. The name 'anonymous'"
                        + " gives roles to requests without a token."
            },
            footer = "coterie token create shop --role write:carts-* --role read:prices",
            mixinStandardHelpOptions = true)
    static final class Create implements Subcommand {

        @Mixin private final ClientOptions client = new ClientOptions();

        @Parameters(paramLabel = "NAME", description = "the name of the token's holder")
        private String name = "";

        @Option(
                names = "--role",
                required = true,
                paramLabel = "ROLE[:PATTERN]",
                description =
                        "read, write or admin, for the buckets that match the pattern (default: all"
                                + " buckets); or backup")
        private List<String> roles = new ArrayList<>();

        @Option(
                names = "--certificate",
                description =
                        "create no token: give the roles to a client certificate whose CN is NAME")
        private boolean certificate;

        @Override
        public Integer call() {
            byte[] body = Json.bytes(Map.of("roles", roles, "certificate", certificate));
            Holder created =
                    client.client().request("PUT", path(name), Map.of(), body).as(Holder.class);
            if (created.token() != null) {
                System.out.println(created.token());
            }
            return 0;
        }
    }

    @Command(
            name = "list",
            description = {
                "Lists the names and their roles.",
                "The kind token+1 means that one previous token is still valid."
            },
            footer = "coterie token list",
            mixinStandardHelpOptions = true)
    static final class ListAll extends DocumentCommand<TokensDocument> {

        ListAll() {
            super("/v1/tokens", TokensDocument.class);
        }

        @Override
        public void print(TokensDocument document, StandardOutput console) {
            new TextTable<>(document.tokens())
                    .column("NAME", Holder::name)
                    .column(
                            "KIND",
                            holder ->
                                    holder.kind()
                                            + (holder.previous() == 0
                                                    ? ""
                                                    : "+" + holder.previous()))
                    .column("ROLES", holder -> String.join(" ", holder.roles()))
                    .lines()
                    .forEach(console::line);
        }
    }

    @Command(
            name = "rotate",
            description = {
                "Replaces a name's access token, and prints the new one once.",
                "The name keeps its roles. Its previous tokens are revoked after the new one is printed."
            },
            footer = "coterie token rotate shop --keep-previous",
            mixinStandardHelpOptions = true)
    static final class Rotate implements Subcommand {

        @Mixin private final ClientOptions client = new ClientOptions();

        @Parameters(paramLabel = "NAME", description = "the name as 'token list' prints it")
        private String name = "";

        @Option(
                names = "--keep-previous",
                description = "keep the previous tokens valid until 'token revoke NAME --previous'")
        private boolean keepsPrevious;

        @Override
        public Integer call() {
            ApiClient api = client.client();
            ApiClient.ApiResponse rotated =
                    api.request("POST", path(name) + "/rotate", Map.of(), null);
            System.out.println(rotated.as(Holder.class).token());
            // If the new token could not be printed, the previous token must stay valid.
            StandardOutput.requireNoWriteError();
            if (!keepsPrevious) {
                try {
                    revoke(api, path(name) + "/previous");
                } catch (RequestException e) {
                    System.err.println(
                            "coterie: the previous tokens may still be valid; run 'token revoke "
                                    + name
                                    + " --previous'");
                    throw e;
                }
            }
            return 0;
        }
    }

    @Command(
            name = "revoke",
            description = {"Revokes a name's token and roles on all nodes."},
            footer = "coterie token revoke shop",
            mixinStandardHelpOptions = true)
    static final class Revoke implements Subcommand {

        @Mixin private final ClientOptions client = new ClientOptions();

        @Parameters(paramLabel = "NAME", description = "the name as 'token list' prints it")
        private String name = "";

        @Option(
                names = "--previous",
                description = "revoke only the tokens from before the latest rotation")
        private boolean previous;

        @Override
        public Integer call() {
            revoke(client.client(), path(name) + (previous ? "/previous" : ""));
            return 0;
        }
    }
}
