package coterie.cli.options;

import coterie.cli.api.AdminDocuments;
import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.command.Subcommand;
import coterie.cli.output.StandardOutput;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The base class of commands that fetch an API document and print it as text or as raw JSON. */
public abstract class DocumentCommand<T> implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(names = "--json", description = "print the response as JSON")
    private boolean json;

    private final String path;
    private final Class<T> type;

    public DocumentCommand(String path, Class<T> type) {
        this.path = path;
        this.type = type;
    }

    @Override
    public Integer call() {
        byte[] document = client.client().get(path + query()).requireSuccess().body();
        try (StandardOutput console = new StandardOutput()) {
            if (json) {
                console.write(toJson(document));
                console.line("");
            } else {
                print(AdminDocuments.read(document, type), console);
            }
        }
        return 0;
    }

    /** Returns what {@code --json} prints. */
    public byte[] toJson(byte[] document) {
        return document;
    }

    /** Returns the query string, including its question mark, or an empty string. */
    public String query() {
        return "";
    }

    public final boolean printsJson() {
        return json;
    }

    public final ApiClient client() {
        return client.client();
    }

    public final MemberClients memberClients() {
        return client.memberClients(client());
    }

    /** Prints the document as human-readable text. */
    public abstract void print(T document, StandardOutput console);
}
