package coterie.cli.backup;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.backup.BackupManifest.StoredFile;
import coterie.cli.backup.BackupManifest.TableDefinition;
import coterie.cli.transfer.TableImport;
import coterie.replication.membership.metadata.Grant;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.UUID;

/**
 * Restores a table. Global indexes are added after the items, because an index would reject older
 * items whose attribute has another type.
 *
 * <p>The saved progress applies only to the table with the saved id. A temporary tag identifies the
 * table if the command is killed between creating it and saving the id.
 */
final class TableRestore implements RestoreTarget {

    private static final String TAG = "coterie:restore";

    /** The names of saved values. Those of the finished files are the files' names. */
    private static final String TAG_VALUE = ":tag";

    private static final String TABLE_ID = ":id";

    private final DynamoClient client;
    private final RestoreSelection.Entry entry;
    private final TableDefinition definition;
    private final TableRequests requests;
    private final SavedProgress saved;
    private boolean isResumed;

    TableRestore(
            TargetCluster cluster,
            BackupManifest manifest,
            RestoreSelection.Entry entry,
            SavedProgress saved) {
        this.client = new DynamoClient(cluster.api());
        this.entry = entry;
        this.definition = Objects.requireNonNull(manifest.tables().get(entry.source()));
        this.requests = new TableRequests(entry.target(), definition);
        this.saved = saved;
    }

    @Override
    public RestoreSelection.Entry entry() {
        return entry;
    }

    @Override
    public List<String> findObstacles() {
        client.api().requireRole(Grant.Role.ADMIN, List.of(entry.target()));
        JsonNode table =
                client.api().hasStrongKeys() ? describeIfExists() : MissingNode.getInstance();
        if (table.path("TableStatus").asText().equals("DELETING")) {
            return List.of("it is still being deleted");
        }
        isResumed = hasSavedId(table);
        return table.isMissingNode() || isOwn(table) ? List.of() : List.of("it already exists");
    }

    private JsonNode describe() {
        return client.call("DescribeTable", requests.request()).path("Table");
    }

    private JsonNode describeIfExists() {
        try {
            return describe();
        } catch (ProblemException e) {
            if (e.hasCode("ResourceNotFoundException")) {
                return MissingNode.getInstance();
            }
            throw e;
        }
    }

    private boolean hasSavedId(JsonNode table) {
        return table.path("TableId").asText().equals(saved.get(TABLE_ID));
    }

    private boolean isOwn(JsonNode table) {
        return hasSavedId(table)
                || client.call("ListTagsOfResource", resource(table))
                        .findValuesAsText("Value")
                        .contains(saved.get(TAG_VALUE));
    }

    private static ObjectNode resource(JsonNode table) {
        return DynamoClient.object().set("ResourceArn", table.path("TableArn"));
    }

    @Override
    public boolean hasFile(StoredFile file) {
        return isResumed && saved.get(file.name()) != null;
    }

    @Override
    public void prepare() throws IOException {
        JsonNode table = describeIfExists();
        if (isResumed && !hasSavedId(table)) {
            throw new ProblemException("not-restored: the table has just been deleted");
        }
        if (table.isMissingNode()) {
            // An earlier request with the saved tag may still take effect.
            String tag =
                    Objects.requireNonNullElse(saved.get(TAG_VALUE), UUID.randomUUID().toString());
            saved.reset(TAG_VALUE, tag);
            ObjectNode request = requests.create();
            request.putArray("Tags").addObject().put("Key", TAG).put("Value", tag);
            table = client.call("CreateTable", request).path("TableDescription");
        } else if (!isOwn(table)) {
            throw new ProblemException("not-restored: another client has just created the table");
        }
        saved.put(TABLE_ID, table.path("TableId").asText());
        ObjectNode untag = resource(table);
        untag.putArray("TagKeys").add(TAG);
        client.call("UntagResource", untag);
    }

    @Override
    public long load(StoredFile file, InputStream in) throws IOException {
        try (TableImport items =
                new TableImport(client, entry.target(), true, TableImport.BACKOFF, _ -> {})) {
            items.importItems(in);
            if (items.storedCount() == file.lines()) {
                saved.put(file.name(), "");
            }
            return items.storedCount();
        }
    }

    @Override
    public void configure() {
        JsonNode table = describe();
        if (!hasSavedId(table)) {
            throw new ProblemException("not-restored: another client has replaced the table");
        }
        // This comes first, so that the backfill of the indexes also sets the expiry times.
        enableTimeToLive();
        List<String> existing =
                table.path(TableRequests.GLOBAL_INDEXES).findValuesAsText("IndexName");
        for (JsonNode index : definition.description().path(TableRequests.GLOBAL_INDEXES)) {
            if (!existing.contains(index.path("IndexName").asText())) {
                client.call("UpdateTable", requests.addIndex(index));
            }
        }
        if (!definition.tags().isEmpty()) {
            ObjectNode request = resource(table);
            definition
                    .tags()
                    .forEachEntry((key, value) ->
                            request.withArrayProperty("Tags")
                                    .addObject()
                                    .put("Key", key)
                                    .set("Value", value));
            client.call("TagResource", request);
        }
        requests.options().forEach(this::setOption);
        if (definition.description().path("DeletionProtectionEnabled").asBoolean()) {
            client.call("UpdateTable", requests.request().put("DeletionProtectionEnabled", true));
        }
    }

    private void enableTimeToLive() {
        String attribute = definition.timeToLiveAttribute();
        if (attribute != null
                && !client.call("DescribeTimeToLive", requests.request())
                        .findValuesAsText("AttributeName")
                        .contains(attribute)) {
            ObjectNode request = requests.request();
            request.putObject("TimeToLiveSpecification")
                    .put("Enabled", true)
                    .put("AttributeName", attribute);
            client.call("UpdateTimeToLive", request);
            if (!definition.description().has(TableRequests.GLOBAL_INDEXES)) {
                // Without an index, nothing shows when the job has finished.
                System.err.println(
                        "the cluster applies the time to live of the %s in the background"
                                .formatted(entry.title()));
            }
        }
    }

    /** These options have no effect, so a cluster that rejects them still gets the whole table. */
    private void setOption(TableRequests.Call option) {
        try {
            client.call(option.operation(), option.request());
        } catch (ProblemException e) {
            if (!e.hasCode("ValidationException")) {
                throw e;
            }
            System.err.println(
                    "coterie: warning: an option of the %s was left out: %s"
                            .formatted(entry.title(), e.getMessage()));
        }
    }

    @Override
    public boolean isReady() {
        return describe().findValuesAsText("IndexStatus").stream().allMatch("ACTIVE"::equals);
    }
}
