package coterie.dynamodb.store;

import static java.nio.charset.StandardCharsets.US_ASCII;

import coterie.dynamodb.table.Index;
import coterie.dynamodb.table.StorageKeys;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.DynamoJson;
import coterie.ring.Key;
import coterie.storage.scan.KeyRange;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * A background scan over all keys of a table or index, with its progress. It is stored as JSON.
 *
 * @param id the id of the table or index
 * @param isDrop true to delete the keys; false to backfill the items' index entries and expiry
 *     times
 * @param revision the revision of the table description that started the job
 * @param isSecondPass whether a backfill has been through all items once; see {@link ItemRepair}
 */
record Job(
        long id,
        String table,
        boolean isDrop,
        long revision,
        boolean isSecondPass,
        KeyRange remainingRange) {
    /** The prefix of all jobs' keys. */
    static final Key KEY_PREFIX =
            Key.of(Key.INTERNAL_BUCKET_PREFIX + "jobs@", "all/".getBytes(US_ASCII));

    /**
     * Returns the jobs that a change of a table description requires. Each replaces any unfinished
     * job with the same id.
     */
    static List<Job> requiredByChange(Table old, Table next) {
        List<Job> jobs = new ArrayList<>();
        boolean isRebuild = old.lossEpoch() != next.lossEpoch();
        for (Index index : old.indexes()) {
            if (next.isDeleting() || isRebuild || next.index(index.name()) == null) {
                jobs.add(create(index.id(), next, true));
            }
        }
        boolean hasNewIndex =
                next.indexes().stream().anyMatch(index -> old.index(index.name()) == null);
        if (next.isDeleting()
                || isRebuild
                || hasNewIndex
                || !Objects.equals(old.timeToLiveAttribute(), next.timeToLiveAttribute())) {
            jobs.add(create(next.id(), next, next.isDeleting()));
        }
        return jobs;
    }

    private static Job create(long id, Table table, boolean isDrop) {
        return new Job(id, table.name(), isDrop, table.revision(), false, allKeys(id));
    }

    private static KeyRange allKeys(long id) {
        return RangePages.partitionRange(StorageKeys.bucket(id), 0, null);
    }

    Key key() {
        return keyOf(id);
    }

    static Key keyOf(long id) {
        return Key.of(
                KEY_PREFIX.bucket(), ("all/" + HexFormat.of().toHexDigits(id)).getBytes(US_ASCII));
    }

    /**
     * Identifies one run of the job. The value is unaffected by progress, and changes when the job
     * restarts.
     */
    String runId() {
        return id + "/" + revision;
    }

    Job withRemainingRange(KeyRange range) {
        return new Job(id, table, isDrop, revision, isSecondPass, range);
    }

    /** What is left of the job at the end of a pass. */
    Optional<Job> nextPass() {
        return isDrop || isSecondPass
                ? Optional.empty()
                : Optional.of(new Job(id, table, false, revision, true, allKeys(id)));
    }

    Content encode() {
        ObjectNode json =
                DynamoJson.object()
                        .put("Id", id)
                        .put("Table", table)
                        .put("Drop", isDrop)
                        .put("Revision", revision)
                        .put("SecondPass", isSecondPass)
                        .put("Partition", remainingRange.partition().value())
                        .put("From", remainingRange.from());
        return new Content("", DynamoJson.bytes(json));
    }

    static Job decode(Content content) {
        JsonNode json = DynamoJson.parse(content.bytes());
        long id = json.path("Id").asLong();
        byte[] from =
                json.hasNonNull("From")
                        ? Base64.getDecoder().decode(json.get("From").asString())
                        : null;
        return new Job(
                id,
                json.path("Table").asString(),
                json.path("Drop").asBoolean(),
                json.path("Revision").asLong(),
                json.path("SecondPass").asBoolean(),
                RangePages.partitionRange(
                        StorageKeys.bucket(id), json.path("Partition").asInt(), from));
    }
}
