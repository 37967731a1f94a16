package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.TargetCluster;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.transfer.TableDefinition;
import coterie.cli.transfer.TableImport;
import coterie.cli.transfer.TableRequests;
import coterie.cli.transfer.TableSetup;
import coterie.cluster.metadata.Grant;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.MissingNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Restores a table. Global indexes are added after the items, because an index would reject older
 * items whose attribute has another type.
 *
 * <p>The saved progress applies only to the table with the saved id. A tag marks the table until it
 * is configured, so that any machine can tell it from a table in use.
 */
final class TableRestore implements RestoreTarget {

    private static final String TAG = "coterie:restore";

    private static final int MAX_TAGS = 50;

    /** The name of a saved value. Those of the finished files are the files' names. */
    private static final String TABLE_ID = ":id";

    private final DynamoClient client;
    private final RestoreSelection.Entry entry;
    private final TableDefinition definition;
    private final TableRequests requests;
    private final TableSetup setup;
    private final SavedProgress saved;
    private final boolean addsOnlyMissing;
    private final String tagValue;
    private boolean isResumed;

    /** Whether this run found the table, and must not overwrite its items. */
    private boolean keepsItems;

    /** Whether the table is not from an unfinished restore, so that its settings stay. */
    private boolean keepsSettings;

    TableRestore(
            TargetCluster cluster,
            BackupManifest manifest,
            RestoreSelection.Entry entry,
            SavedProgress saved,
            ClusterRestore.Options options) {
        this.client = new DynamoClient(cluster.api());
        this.entry = entry;
        this.definition = Objects.requireNonNull(manifest.tables().get(entry.source()));
        this.requests = new TableRequests(entry.target(), definition);
        this.setup = new TableSetup(client, requests);
        this.saved = saved;
        this.tagValue =
                UUID.nameUUIDFromBytes((manifest.id() + " " + entry.source()).getBytes(UTF_8))
                        .toString();
        this.addsOnlyMissing = options.addsOnlyMissing();
    }

    @Override
    public RestoreSelection.Entry entry() {
        return entry;
    }

    @Override
    public List<String> findObstacles() {
        client.api().requireRole(Grant.Role.ADMIN, List.of(entry.target()));
        JsonNode table =
                client.api().hasStrongKeys() ? setup.describeIfExists() : MissingNode.getInstance();
        if (table.path("TableStatus").asString().equals("DELETING")) {
            return List.of("it is still being deleted");
        }
        isResumed = hasSavedId(table);
        if (table.isMissingNode()) {
            return List.of();
        }
        keepsItems = addsOnlyMissing || !isResumed;
        keepsSettings = !isOwn(table);
        if (keepsSettings && !addsOnlyMissing) {
            return List.of("it already exists");
        }
        return table.path("KeySchema").equals(definition.description().path("KeySchema"))
                ? List.of()
                : List.of("it has another key schema: " + table.path("KeySchema"));
    }

    private boolean hasSavedId(JsonNode table) {
        return table.path("TableId").asString().equals(saved.get(TABLE_ID));
    }

    private boolean isOwn(JsonNode table) {
        return hasSavedId(table)
                || client.call("ListTagsOfResource", TableSetup.resource(table))
                        .findValuesAsString("Value")
                        .contains(tagValue);
    }

    @Override
    public LeftOut leftOut() {
        return LeftOut.read(saved, entry.files());
    }

    @Override
    public boolean hasFile(StoredFile file) {
        return isResumed && !addsOnlyMissing && saved.get(file.name()) != null;
    }

    @Override
    public void prepare() throws IOException {
        if (keepsSettings) {
            return;
        }
        JsonNode table = setup.describeIfExists();
        if (isResumed && !hasSavedId(table)) {
            throw new ProblemException("not-restored: the table has just been deleted");
        }
        if (table.isMissingNode()) {
            ObjectNode request = requests.create();
            request.putArray("Tags").addObject().put("Key", TAG).put("Value", tagValue);
            table = client.call("CreateTable", request).path("TableDescription");
        } else if (!isOwn(table)) {
            throw new ProblemException("not-restored: another client has just created the table");
        }
        if (!hasSavedId(table)) {
            saved.reset(TABLE_ID, table.path("TableId").asString());
        }
    }

    private void removeTag(JsonNode table) {
        ObjectNode untag = TableSetup.resource(table);
        untag.putArray("TagKeys").add(TAG);
        client.call("UntagResource", untag);
    }

    @Override
    public long load(StoredFile file, InputStream in) throws IOException {
        try (TableImport items =
                new TableImport(client, entry.target(), true, TableImport.BACKOFF, _ -> {})) {
            ItemRestore outcomes =
                    new ItemRestore(
                            client,
                            requests,
                            keepsSettings
                                    ? setup.currentTimeToLiveAttribute()
                                    : definition.timeToLiveAttribute());
            items.onStored(outcomes::countIfExpired);
            if (keepsItems) {
                items.writeEachWith(outcomes::addIfMissing);
            }
            items.importItems(in);
            outcomes.leftOut().save(saved, file);
            if (items.storedCount() == file.lines()) {
                saved.put(file.name(), "");
            }
            return items.storedCount();
        }
    }

    @Override
    public void configure() {
        if (keepsSettings) {
            return;
        }
        JsonNode table = setup.describe();
        if (!hasSavedId(table)) {
            throw new ProblemException("not-restored: another client has replaced the table");
        }
        setup.configure(table);

        if (definition.tags().size() >= MAX_TAGS) {
            removeTag(table);
        }
        setup.addTags(table);
        removeTag(table);
    }

    @Override
    public boolean isReady() {
        return setup.isReady();
    }
}
