package coterie.cli.transfer.lines;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.migration.OlderValues;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.CoverageWarning;
import coterie.cli.records.ExportLine;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * One parsed record of an import file, which can store itself in a bucket.
 *
 * @param lineNumber its line number, from 1, for messages
 * @param siblings the values that the key should have
 * @param isStrong whether it was exported from a strong key, and therefore becomes one again
 * @param isExported whether a cluster has stored it before
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record ImportedLine(
        long lineNumber,
        byte[] key,
        List<ExportLine.ImportValue> siblings,
        boolean isStrong,
        boolean isExported) {

    private static final String DATA_LOST = "data-lost";
    private static final int MAX_MERGE_ATTEMPTS = 12;
    private static final long FIRST_MERGE_PAUSE_NANOS = 5_000_000;

    /** What happens to a key that has another value than its line. */
    public enum OtherValue {
        REPLACE,
        /** It is kept, unless an interrupted write of the line may have left it. */
        KEEP_UNLESS_PARTIAL,
        KEEP
    }

    /** Ends the import of a line whose key keeps another value. */
    static final class ValueKeptException extends RuntimeException {
        private static final long serialVersionUID = 1L;
    }

    /**
     * The bucket into which lines are imported.
     *
     * @param readHeaders the headers of each read
     * @param writeHeaders the headers of each write
     * @param otherValue what happens to a key that has another value
     * @param properties the bucket's properties, once a line has needed them
     * @param wholeKeys writes what ordinary requests cannot
     * @param warning reports the first partial read
     */
    public record Target(
            ApiClient client,
            KeySpacePath space,
            String bucket,
            Map<String, String> readHeaders,
            Map<String, String> writeHeaders,
            OtherValue otherValue,
            AtomicReference<@Nullable JsonNode> properties,
            WholeKeyImport wholeKeys,
            CoverageWarning warning) {

        public Target {
            // The siblings of a line must not replace each other, whatever the bucket's default.
            writeHeaders = new LinkedHashMap<>(writeHeaders);
            writeHeaders.put("Coterie-Overwrite", "false");
            if (space == KeySpacePath.ORDINARY) {
                readHeaders = new LinkedHashMap<>(readHeaders);
                readHeaders.put(ApiClient.OVERLAP_HEADER, "true");
            }
        }

        public Target(
                ApiClient client,
                KeySpacePath space,
                String bucket,
                Map<String, String> readHeaders,
                Map<String, String> writeHeaders) {
            this(
                    client,
                    space,
                    bucket,
                    readHeaders,
                    writeHeaders,
                    OtherValue.REPLACE,
                    new AtomicReference<>(),
                    new WholeKeyImport(),
                    new CoverageWarning("earlier values may survive"));
        }

        /** Returns a copy in which no value is overwritten. */
        public Target keeping(OtherValue kept) {
            Map<String, String> headers = new LinkedHashMap<>(writeHeaders);
            if (space == KeySpacePath.STRONG) {
                headers.put("If-None-Match", "*");
            }
            return copy(space, readHeaders, headers, kept);
        }

        private Target copy(
                KeySpacePath keys,
                Map<String, String> reads,
                Map<String, String> writes,
                OtherValue other) {
            return new Target(
                    client, keys, bucket, reads, writes, other, properties, wholeKeys, warning);
        }

        /** A node rejects a numbered attempt on a lost key, since it may be older than the loss. */
        Target forLostKey() {
            return new Target(
                    client.withoutRetries(),
                    space,
                    bucket,
                    readHeaders,
                    writeHeaders,
                    otherValue,
                    properties,
                    wholeKeys,
                    warning);
        }

        /** Returns the same bucket's strong keys, to which no quorum applies. */
        Target forStrongKeys() {
            Map<String, String> headers = new LinkedHashMap<>(readHeaders);
            headers.keySet().retainAll(Set.of(ApiClient.TIMEOUT_HEADER));
            Target strong = copy(KeySpacePath.STRONG, headers, headers, otherValue);
            return isRestore() ? strong.keeping(otherValue) : strong;
        }

        boolean isRestore() {
            return otherValue != OtherValue.REPLACE;
        }

        /**
         * Reads a key.
         *
         * @param context the response must include the writes of this context; may be null
         */
        ApiClient.ApiResponse read(String path, @Nullable String context) {
            Map<String, String> headers = new LinkedHashMap<>(readHeaders);
            headers.put("Accept", ApiClient.OBJECT_DOCUMENT_TYPE);
            ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Context", context);
            ApiClient.ApiResponse response =
                    client.request("GET", path, headers, null).requireSuccessOrNotFound();
            warnIfPartial(response.isPartial());
            return response;
        }

        /** Whether a read has failed on a lost key, of which no primary can still have a value. */
        boolean isLost(String path, ProblemException failure) {
            if (!failure.isDataLost()) {
                return false;
            }
            Map<String, String> headers = new LinkedHashMap<>(readHeaders);
            headers.putAll(Map.of("Coterie-R", "all", "Coterie-Quorum", "strict"));
            Set<String> states =
                    ProblemException.of(client.request("GET", path, headers, null)).replicaStates();
            return states.contains(DATA_LOST) && Set.of(DATA_LOST, "ok").containsAll(states);
        }

        void warnIfPartial(boolean isPartial) {
            if (isPartial) {
                warning.print("too few replicas responded");
            }
        }

        /** Deletes the values that the context covers, and returns the context of the delete. */
        @Nullable String delete(String path, @Nullable String context) {
            return write(path, new ExportLine.ImportValue("", null, "", ""), context);
        }

        public boolean lastWriteWins() {
            return property("conflict").equals("last-write-wins");
        }

        boolean hasTtl() {
            return !property("ttl").isEmpty();
        }

        private String property(String name) {
            JsonNode cached = properties.get();
            if (cached == null) {
                cached = client.bucketProperties(bucket);
                properties.set(cached);
            }
            return cached.path(name).asString();
        }

        /**
         * Stores a value, or deletes the key if the value is a tombstone. Returns the context of
         * the write.
         *
         * @param context identifies the values to replace; may be null
         */
        @Nullable String write(
                String path, ExportLine.ImportValue value, @Nullable String context) {
            Map<String, String> headers = new LinkedHashMap<>(writeHeaders);
            ClientOptions.Consistency.putIfNotNull(headers, "Coterie-Context", context);
            byte[] content = value.bytes();
            if (content != null) {
                headers.put("Content-Type", value.contentType());
                if (!value.expiry().isEmpty()) {
                    headers.put(
                            value.expires() ? "Coterie-Expires" : "Coterie-TTL", value.expiry());
                }
            }
            return client.request(content == null ? "DELETE" : "PUT", path, headers, content)
                    .requireSuccess()
                    .context();
        }
    }

    /**
     * Parses a line of an export.
     *
     * @throws ProblemException with the line number, if the line is invalid
     */
    public static ImportedLine read(byte[] bytes, long lineNumber) {
        return new LineParser(bytes, lineNumber).parseDocument();
    }

    /**
     * Runs the checks of {@link #store} that need no cluster.
     *
     * @throws ProblemException if the line cannot be stored in this key space
     */
    public void requireValidIn(KeySpacePath space) {
        if (space == KeySpacePath.STRONG && siblings.size() != 1) {
            throw new ProblemException(
                    "bad-line: there are " + siblings.size() + " values, but a strong key has one");
        }
    }

    int keyHash() {
        return Arrays.hashCode(key);
    }

    /** The total size of the line's values. */
    long sizeBytes() {
        long size = 0;
        for (ExportLine.ImportValue value : siblings) {
            byte[] bytes = value.bytes();
            size += bytes == null ? 0 : bytes.length;
        }
        return size;
    }

    /**
     * Stores the line's values unless the key already has them. Returns whether anything was
     * written.
     *
     * @param writeContexts the contexts of earlier writes, by path
     */
    boolean store(Target target, Map<String, String> writeContexts) {
        if (isStrong && target.space() == KeySpacePath.ORDINARY) {
            return store(target.forStrongKeys(), writeContexts);
        }
        String path = target.space().path(target.bucket(), key);
        target.client().requireProxyPreservesKeyPath(target.bucket(), key);
        if (target.space() == KeySpacePath.STRONG) {
            return new StrongImport(this, target, path).store();
        }
        ImportedLine line =
                target.isRestore()
                        ? new ImportedLine(
                                lineNumber,
                                key,
                                siblings.stream().map(OlderValues::normalise).toList(),
                                false,
                                isExported)
                        : this;
        try {
            return line.storeOrdinary(target, path, writeContexts, null);
        } catch (ProblemException e) {
            if (!exceedsLimit(e)) {
                throw e;
            }
            return line.storeOrdinary(target, path, writeContexts, e);
        }
    }

    /** The limits do apply to new data. */
    boolean exceedsLimit(ProblemException problem) {
        return isExported()
                && (problem.hasCode("too-many-siblings") || problem.hasCode("value-too-large"));
    }

    /**
     * @param rejection why ordinary writes of this line have failed, or null
     */
    private boolean storeOrdinary(
            Target target,
            String path,
            Map<String, String> writeContexts,
            @Nullable ProblemException rejection) {
        List<ExportLine.ImportValue> values = valuesFor(target);
        ApiClient.ApiResponse current;
        boolean isLost = false;
        try {
            current = target.read(path, writeContexts.get(path));
        } catch (ProblemException e) {
            isLost =
                    values.stream().anyMatch(value -> value.bytes() != null)
                            && target.isLost(path, e);
            if (!isLost) {
                throw e;
            }
            current = new ApiClient.ApiResponse(404, new byte[0], _ -> null);
        }
        if (isAlreadyStored(target, current.status(), current.body(), values)) {
            return false;
        }
        List<ExportLine.ImportValue> existing =
                current.status() == 404 ? List.of() : valuesOf(current.body());
        if (target.otherValue() == OtherValue.KEEP && !existing.isEmpty() && rejection == null) {
            throw new ValueKeptException();
        }
        if (target.isRestore()) {
            requireNoOtherValue(existing);
        }
        String obstacle =
                rejection == null
                        ? WholeKeyImport.obstacle(values, existing)
                        : rejection.getMessage();
        if (isLost && hasMap()) {
            obstacle = "conflict: the key is a lost map";
        }
        if (obstacle != null && !isExported()) {
            throw new ProblemException(obstacle + "; delete it before the import");
        }
        if ((obstacle != null || isBetterWhole(target))
                && target.wholeKeys().isAvailable(target, obstacle)) {
            String context = WholeKeyImport.write(target, key, values, current.context());
            if (context != null) {
                writeContexts.put(path, context);
            }
        } else {
            storeEach(
                    isLost ? target.forLostKey() : target,
                    path,
                    existing,
                    current.context(),
                    writeContexts);
        }
        return true;
    }

    /**
     * A restore must not leave a part of a key, which another machine would take for a client's.
     * And an update of a map would clear what a client has added since the read.
     */
    private boolean isBetterWhole(Target target) {
        return (isExported() && sizeBytes() > WholeKeyImport.LARGE_BYTES)
                || (target.otherValue() == OtherValue.KEEP && hasMap())
                || (target.isRestore() && (siblings.size() > 1 || needsSeveralUpdates()));
    }

    private boolean needsSeveralUpdates() {
        return siblings.size() == 1
                && hasMap()
                && new MapImport(siblings.getFirst()).needsSeveralUpdates();
    }

    private void storeEach(
            Target target,
            String path,
            List<ExportLine.ImportValue> existing,
            @Nullable String replacedContext,
            Map<String, String> writeContexts) {
        List<ExportLine.ImportValue> values = valuesFor(target);
        boolean isStoredValueMap = existing.stream().anyMatch(MapImport::isMap);
        if (existing.isEmpty() || hasMap() == isStoredValueMap) {
            replace(target, path, existing, values, replacedContext, writeContexts);
            if (!hasMap()) {
                mergeDuplicates(target, writeContexts);
            }
            return;
        }
        // Changing between a map and a plain value requires a delete. If the write is then
        // rejected, restore the old values.
        String deleteContext = target.delete(path, replacedContext);
        try {
            replace(target, path, List.of(), values, deleteContext, writeContexts);
        } catch (ProblemException rejection) {
            replace(target, path, List.of(), existing, deleteContext, writeContexts);
            throw rejection;
        }
    }

    /** Accepts what an interrupted {@link #store} of this line may have left. */
    private void requireNoOtherValue(List<ExportLine.ImportValue> existing) {
        for (ExportLine.ImportValue stored : existing) {
            if (stored.bytes() != null
                    && !hasValue(stored)
                    && !(MapImport.isMap(stored) && needsSeveralUpdates())) {
                throw new ValueKeptException();
            }
        }
    }

    boolean hasValue(ExportLine.ImportValue stored) {
        return siblings.stream().anyMatch(value -> stored.isUnchangedByWriting(value, () -> false));
    }

    /**
     * Merges the identical siblings that overlapping imports create. Both imports may try this, so
     * the pauses are random. A key with any other value is left unchanged.
     */
    void mergeDuplicates(Target target, Map<String, String> writeContexts) {
        String path = target.space().path(target.bucket(), key);
        for (int attempt = 0; attempt < MAX_MERGE_ATTEMPTS; attempt++) {
            if (!hasDuplicates(target.read(path, null))) {
                return;
            }
            LockSupport.parkNanos(
                    ThreadLocalRandom.current().nextLong(FIRST_MERGE_PAUSE_NANOS << attempt));
            ApiClient.ApiResponse current = target.read(path, null);
            if (!hasDuplicates(current)) {
                return;
            }
            replace(target, path, List.of(), siblings, current.context(), writeContexts);
        }
        throw new ProblemException(
                "conflict: another client keeps writing the same value to the key");
    }

    private boolean hasDuplicates(ApiClient.ApiResponse current) {
        List<ExportLine.ImportValue> existing =
                current.status() == 404 ? List.of() : valuesOf(current.body());
        return existing.size() > siblings.size() && existing.stream().allMatch(this::hasValue);
    }

    private static void replace(
            Target target,
            String path,
            List<ExportLine.ImportValue> existing,
            List<ExportLine.ImportValue> values,
            @Nullable String readContext,
            Map<String, String> writeContexts) {
        if (values.size() == 1 && MapImport.isMap(values.getFirst())) {
            new MapImport(values.getFirst()).store(target, path, existing, readContext);
            return;
        }
        String replacedContext = readContext;
        boolean hasDelete = values.stream().anyMatch(value -> value.bytes() == null);
        if (replacedContext == null && hasDelete) {
            // A delete without a context would also remove the imported siblings. So first write a
            // temporary value to obtain a context. The writes below replace that value.
            replacedContext = target.write(path, firstLive(values), null);
        }
        for (ExportLine.ImportValue value : values) {
            // All writes use the same context, so they replace the old values but not each other.
            String context = target.write(path, value, replacedContext);
            if (context != null) {
                writeContexts.put(path, context);
            }
        }
    }

    /** Whether all of the line's values have expired by this machine's clock. */
    public boolean hasExpired() {
        return siblings.stream().anyMatch(ExportLine.ImportValue::hasExpired)
                && siblings.stream().allMatch(value -> value.bytes() == null || value.hasExpired());
    }

    boolean hasMap() {
        return siblings.stream().anyMatch(MapImport::isMap);
    }

    /**
     * Always finds a value: it is called only for an absent key, and a line with only tombstones
     * counts as already stored for such a key.
     */
    private static ExportLine.ImportValue firstLive(List<ExportLine.ImportValue> values) {
        return values.stream().filter(value -> value.bytes() != null).findFirst().orElseThrow();
    }

    /**
     * Returns all siblings, or only the latest for a last-write-wins bucket. Such a bucket keeps
     * one value, so the full list would never match, and every import would rewrite it.
     */
    private List<ExportLine.ImportValue> valuesFor(Target target) {
        if (siblings.size() < 2 || hasMap() || !target.lastWriteWins()) {
            return siblings;
        }
        ExportLine.ImportValue latest = siblings.getFirst();
        for (ExportLine.ImportValue value : siblings) {
            // Ties are broken by the write's id (its dot). The document is sorted by that id, so
            // the later entry wins.
            latest = value.writtenAt().compareTo(latest.writtenAt()) >= 0 ? value : latest;
        }
        return List.of(latest);
    }

    /** Whether a read with this status and object document has found exactly these values. */
    static boolean isAlreadyStored(
            Target target, int status, byte[] body, List<ExportLine.ImportValue> siblings) {
        if (status == 404) {
            return siblings.stream().allMatch(value -> value.bytes() == null);
        }
        List<ExportLine.ImportValue> unmatched = new ArrayList<>(valuesOf(body));
        if (unmatched.size() != siblings.size()) {
            return false;
        }
        for (ExportLine.ImportValue value : siblings) {
            int index = 0;
            while (index < unmatched.size()
                    && !unmatched.get(index).isUnchangedByWriting(value, target::hasTtl)) {
                index++;
            }
            if (index == unmatched.size()) {
                return false;
            }
            unmatched.remove(index);
        }
        return true;
    }

    private static List<ExportLine.ImportValue> valuesOf(byte[] body) {
        try {
            ExportLine.Document document = ExportLine.read(body, true);
            return document == null ? List.of() : document.siblings();
        } catch (IOException e) {
            throw ProblemException.badResponse("the response is not an object document", e);
        }
    }
}
