package coterie.cli.transfer;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cluster.metadata.Grant;
import java.io.IOException;
import java.io.InputStream;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import tools.jackson.databind.JsonNode;

/** Imports one table of an export. Like a bucket, an existing table keeps its other items. */
final class ExportedTable {

    private static final Duration INDEX_POLL_INTERVAL = Duration.ofMillis(200);

    private final DynamoClient client;
    private final String name;
    private final TableSetup setup;

    ExportedTable(ApiClient api, ExportIndex export, String name) {
        this.client = new DynamoClient(api);
        this.name = name;
        this.setup =
                new TableSetup(
                        client,
                        new TableRequests(name, Objects.requireNonNull(export.tables().get(name))));
    }

    /** Changes nothing. */
    void requireImportable() {
        client.api().requireRole(Grant.Role.ADMIN, List.of(name));
        JsonNode table = setup.describeIfExists();
        if (table.isMissingNode()) {
            return;
        }
        if (!setup.requests().isCompatibleWith(table)) {
            throw conflict("with other keys or indexes");
        }
        String exported = setup.requests().definition().timeToLiveAttribute();
        String current = setup.currentTimeToLiveAttribute();
        // A new time to live could make the table's own items expire.
        if (exported != null && (current == null ? mayHaveItems() : !current.equals(exported))) {
            throw conflict("without the time to live on '" + exported + "'");
        }
    }

    private boolean mayHaveItems() {
        JsonNode page =
                client.call(
                        "Scan",
                        setup.requests().request().put("Limit", 1).put("ConsistentRead", true));
        return !page.path("Items").isEmpty() || page.hasNonNull("LastEvaluatedKey");
    }

    private ProblemException conflict(String difference) {
        return new ProblemException(
                "not-imported: the table '%s' exists %s; nothing was changed"
                        .formatted(name, difference));
    }

    /** Returns when the indexes are built, with whether no item was rejected. */
    boolean importFrom(InputStream in, boolean skipsRejectedLines)
            throws IOException, InterruptedException {
        if (setup.describeIfExists().isMissingNode()) {
            client.call("CreateTable", setup.requests().create());
        }
        // Before the items, so that an interrupted import leaves an importable table.
        setup.enableTimeToLive();
        boolean isComplete;
        try (TableImport items =
                new TableImport(client, name, skipsRejectedLines, TableImport.BACKOFF)) {
            items.importItems(in);
            isComplete = !items.hasRejections();
        }
        JsonNode table = setup.describe();
        setup.configure(table);
        setup.addTags(table);
        if (!setup.isReady()) {
            System.err.println("waiting for the indexes of " + name);
            do {
                Thread.sleep(INDEX_POLL_INTERVAL);
            } while (!setup.isReady());
        }
        return isComplete;
    }
}
