package coterie.dynamodb.table;

import coterie.dynamodb.value.AttributeType;
import coterie.dynamodb.value.DynamoJson;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * An immutable table description.
 *
 * <p>It is stored as a JSON object. {@code Table} is what {@code DescribeTable} returns. The other
 * fields are {@code Format}, {@code Revision}, {@code Id}, {@code IndexIds}, {@code Tags}, {@code
 * NextCount}, {@code LossEpoch}, {@code TimeToLiveAttribute}, {@code TimeToLivePeriod} and {@code
 * EndedPeriods}, and those of {@link NoOpTableOptions}.
 */
public final class Table {
    /** Format 1 has the same layout, and lacks only some optional fields. */
    private static final int FORMAT = 2;

    static final String GLOBAL_INDEXES = "GlobalSecondaryIndexes";
    static final String LOCAL_INDEXES = "LocalSecondaryIndexes";

    /** When each period of the time to live ended, until the backfill has finished. */
    static final String ENDED_PERIODS = "EndedPeriods";

    private final ObjectNode stored;
    private final String bucket;
    private final List<KeyAttribute> keyAttributes;
    private final List<Index> indexes;
    private final long asOfMillis;

    Table(ObjectNode stored) {
        this.stored = stored;
        this.bucket = StorageKeys.bucket(id());
        this.keyAttributes = parseKeys(description());
        this.indexes = new ArrayList<>();
        this.asOfMillis = Value.NO_TIME;
        description().path(GLOBAL_INDEXES).forEach(index -> indexes.add(parseIndex(index, true)));
        description().path(LOCAL_INDEXES).forEach(index -> indexes.add(parseIndex(index, false)));
        stored.put("Format", FORMAT);
    }

    private Table(Table table, long asOfMillis) {
        this.stored = table.stored;
        this.bucket = table.bucket;
        this.keyAttributes = table.keyAttributes;
        this.indexes = table.indexes;
        this.asOfMillis = asOfMillis;
    }

    private List<KeyAttribute> parseKeys(JsonNode tableOrIndex) {
        List<KeyAttribute> attributes = new ArrayList<>();
        for (JsonNode element : tableOrIndex.path("KeySchema")) {
            String name = element.path("AttributeName").asString();
            for (JsonNode definition : description().path("AttributeDefinitions")) {
                if (definition.path("AttributeName").asString().equals(name)) {
                    attributes.add(
                            new KeyAttribute(
                                    name,
                                    AttributeType.valueOf(
                                            definition.path("AttributeType").asString()),
                                    element.path("KeyType").asString().equals("HASH")));
                }
            }
        }
        return attributes;
    }

    private Index parseIndex(JsonNode index, boolean isGlobal) {
        String name = index.path("IndexName").asString();
        List<KeyAttribute> indexKeys = parseKeys(index);
        Set<String> projected = tableAndIndexKeyNames(indexKeys);
        index.at("/Projection/NonKeyAttributes")
                .forEach(attribute -> projected.add(attribute.asString()));
        boolean projectsAll = index.at("/Projection/ProjectionType").asString().equals("ALL");
        return new Index(
                name,
                stored.path("IndexIds").path(name).asLong(),
                indexKeys,
                projectsAll ? null : projected,
                isGlobal,
                !index.has("Backfilling") && !isRebuilding());
    }

    public static Table decode(byte[] bytes) {
        ObjectNode stored = DynamoJson.parse(bytes);
        int format = stored.path("Format").asInt();
        if (format < 1 || format > FORMAT) {
            throw new IllegalStateException("a table description has the unknown format " + format);
        }
        return new Table(stored);
    }

    public byte[] encode() {
        return DynamoJson.bytes(stored);
    }

    /** The next revision, made by editing a copy of the stored object. */
    Table nextRevision(Consumer<ObjectNode> edit) {
        ObjectNode copy = stored.deepCopy().put("Revision", revision() + 1);
        edit.accept(copy);
        return new Table(copy);
    }

    /** What {@code DescribeTable} returns. Callers must not modify it. */
    public JsonNode description() {
        return stored.path("Table");
    }

    public String name() {
        return description().path("TableName").asString();
    }

    /** A random number, which differs from that of an earlier table of the same name. */
    public long id() {
        return stored.path("Id").asLong();
    }

    public long revision() {
        return stored.path("Revision").asLong();
    }

    public boolean isDeleting() {
        return description().path("TableStatus").asString().equals("DELETING");
    }

    /** Whether all indexes are incomplete because of an accepted loss. */
    public boolean isRebuilding() {
        return description().path("TableStatus").asString().equals("UPDATING");
    }

    /** The epoch of the last loss that was accepted before the indexes got their ids, or 0. */
    public long lossEpoch() {
        return stored.path("LossEpoch").asLong();
    }

    public Table withLossEpoch(long epoch) {
        return epoch == lossEpoch() ? this : new Table(stored.deepCopy().put("LossEpoch", epoch));
    }

    /** Shows the indexes as incomplete if they predate this loss, even before a rebuild starts. */
    public Table asSeenAfterLoss(long epoch) {
        if (lossEpoch() >= epoch || indexes.isEmpty() || isDeleting()) {
            return this;
        }
        ObjectNode copy = stored.deepCopy();
        for (JsonNode index :
                copy.withObjectProperty("Table")
                        .put("TableStatus", "UPDATING")
                        .path(GLOBAL_INDEXES)) {
            ((ObjectNode) index).put("IndexStatus", "CREATING").put("Backfilling", true);
        }
        return new Table(copy);
    }

    public @Nullable String timeToLiveAttribute() {
        return stored.path("TimeToLiveAttribute").stringValue(null);
    }

    /** Identifies the time between enabling and disabling the time to live. */
    public String timeToLivePeriod() {
        return stored.path("TimeToLivePeriod").asString("0");
    }

    /** Whether items may still have the expiry of a time to live that was disabled. */
    public boolean hasEndedPeriods() {
        return stored.has(ENDED_PERIODS);
    }

    /** The same table, whose items expire by this cluster time. */
    public Table asOf(long millis) {
        return new Table(this, millis);
    }

    /** The time that was given to {@link #asOf}, or {@link Value#NO_TIME}. */
    public long asOfMillis() {
        return asOfMillis;
    }

    /** The items of a period have expired if they were due by this time. */
    public long expiredThroughMillis(String period) {
        return timeToLiveAttribute() != null && period.equals(timeToLivePeriod())
                ? asOfMillis
                : stored.path(ENDED_PERIODS).path(period).asLong(Value.NO_TIME);
    }

    /** The wall-clock time before which no node starts to count the items. */
    public long nextItemCountAtMillis() {
        return stored.path("NextCount").asLong();
    }

    public Table withNextItemCountAt(long millis) {
        return nextRevision(copy -> copy.put("NextCount", millis));
    }

    @Nullable JsonNode option(String name) {
        return stored.get(name);
    }

    /** The {@link NoOpTableOptions} that are set, by their stored names. */
    public SortedMap<String, JsonNode> options() {
        SortedMap<String, JsonNode> options = new TreeMap<>();
        for (String name : List.of(NoOpTableOptions.ENCRYPTION, NoOpTableOptions.RECOVERY)) {
            stored.optional(name).ifPresent(option -> options.put(name, option));
        }
        return options;
    }

    public JsonNode tags() {
        return stored.path("Tags");
    }

    /** The partition key, then the sort key if there is one. */
    public List<KeyAttribute> keyAttributes() {
        return keyAttributes;
    }

    /**
     * Returns the names of the table's key attributes together with those of the given index keys.
     */
    public Set<String> tableAndIndexKeyNames(List<KeyAttribute> indexKeys) {
        return Stream.concat(keyAttributes.stream(), indexKeys.stream())
                .map(KeyAttribute::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    public List<Index> indexes() {
        return indexes;
    }

    public @Nullable Index index(String name) {
        return indexes.stream().filter(index -> index.name().equals(name)).findAny().orElse(null);
    }

    /** The storage key of an item whose key is valid. */
    public Key storageKey(Item item) {
        return Key.of(bucket, StorageKeys.position(keyAttributes, keyAttributes, item));
    }
}
