package coterie.cli.transfer;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.ExpiryOptions;
import coterie.cli.records.ObjectLine;
import coterie.cli.records.StrongLine;
import coterie.http.edge.PercentEncoding;
import coterie.http.keys.EmbeddedValue;
import java.io.IOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One parsed record of an import file, which can store itself in a bucket.
 *
 * @param number its line number, from 1, for messages
 * @param wanted the siblings that the key should have
 */
@SuppressWarnings("ArrayRecordComponent")
public // compared by nobody
record ImportedLine(long number, byte[] key, List<ObjectLine.Restored> wanted) {

    private static final int MAX_MERGE_ATTEMPTS = 12;
    private static final long FIRST_MERGE_PAUSE_NANOS = 5_000_000;

    /**
     * The bucket into which lines are imported.
     *
     * @param readHeaders the headers of each read
     * @param writeHeaders the headers of each write
     * @param properties the bucket's properties, once a line has needed them
     */
    public record Target(
            ApiClient client,
            KeySpacePath space,
            String bucket,
            Map<String, String> readHeaders,
            Map<String, String> writeHeaders,
            AtomicReference<@Nullable JsonNode> properties) {

        public Target(
                ApiClient client,
                KeySpacePath space,
                String bucket,
                Map<String, String> readHeaders,
                Map<String, String> writeHeaders) {
            this(client, space, bucket, readHeaders, writeHeaders, new AtomicReference<>());
        }

        /**
         * What a key holds.
         *
         * @param context that the answer must not fall short of, or null
         */
        ApiClient.ApiResponse read(String path, @Nullable String context) {
            Map<String, String> headers = new LinkedHashMap<>(readHeaders);
            headers.put("Accept", ApiClient.OBJECT_DOCUMENT);
            ClientOptions.Consistency.put(headers, "Coterie-Context", context);
            return client.request("GET", path, headers, null).successfulOrAbsent();
        }

        /** Deletes what the context covers, and returns the context of the delete. */
        @Nullable String delete(String path, @Nullable String context) {
            return write(path, new ObjectLine.Restored("", null, "", ""), context);
        }

        boolean lastWriteWins() {
            return property("conflict").equals("last-write-wins");
        }

        boolean hasTtl() {
            return !property("ttl").isEmpty();
        }

        private String property(String name) {
            JsonNode known = properties.get();
            if (known == null) {
                known = client.properties(bucket);
                properties.set(known);
            }
            return known.path(name).asText();
        }

        /**
         * Stores a value, or deletes the key where it has none. Returns the context that covers it.
         *
         * @param context that the write covers, or null
         */
        @Nullable String write(String path, ObjectLine.Restored value, @Nullable String context) {
            Map<String, String> headers = new LinkedHashMap<>(writeHeaders);
            ClientOptions.Consistency.put(headers, "Coterie-Context", context);
            byte[] content = value.bytes();
            if (content != null) {
                headers.put("Content-Type", value.contentType());
                if (!value.expiry().isEmpty()) {
                    headers.put(
                            value.expires() ? "Coterie-Expires" : "Coterie-TTL", value.expiry());
                }
            }
            ApiClient.ApiResponse response =
                    client.request(content == null ? "DELETE" : "PUT", path, headers, content)
                            .successful();
            if (content != null && value.expires() && response.expires() == null) {
                throw ExpiryOptions.ignored();
            }
            return response.context();
        }
    }

    /**
     * Reads a line.
     *
     * @param keyField whose text is the key of a plain object, or null where lines are object
     *     documents
     * @throws ProblemException naming the line, where it is neither
     */
    static ImportedLine read(byte[] bytes, long number, @Nullable String keyField) {
        Reading line = new Reading(bytes, number);
        return keyField == null ? line.document() : line.plain(keyField);
    }

    int keyHash() {
        return Arrays.hashCode(key);
    }

    /** How much its values take. */
    long sizeBytes() {
        long size = 0;
        for (ObjectLine.Restored value : wanted) {
            byte[] bytes = value.bytes();
            size += bytes == null ? 0 : bytes.length;
        }
        return size;
    }

    /**
     * Stores the line's values, unless they are what is there already. Returns whether anything was
     * written.
     *
     * @param written the contexts of what was written before, by path
     */
    boolean store(Target target, Map<String, String> written) {
        String path = target.space().path(target.bucket(), key);
        target.client().requireIntactPath(target.bucket(), key);
        if (target.space() == KeySpacePath.STRONG) {
            return storeStrong(target, path);
        }
        ApiClient.ApiResponse held = target.read(path, written.get(path));
        List<ObjectLine.Restored> fitting = fittingFor(target);
        if (isIn(target, held.status(), held.body(), fitting)) {
            return false;
        }
        String covered = held.context();
        List<ObjectLine.Restored> present =
                held.status() == 404 ? List.of() : valuesOf(held.body());
        if (hasMap() && wanted.size() > 1) {
            throw new ProblemException(
                    "bad-line: a map cannot be imported beside other siblings; keep only one of them");
        }
        boolean holdsMap = present.stream().anyMatch(MapImport::isMap);
        if (holdsMap && present.size() > 1) {
            throw new ProblemException(
                    "conflict: the key holds a map beside other siblings; delete it before the import");
        }
        if (present.isEmpty() || hasMap() == holdsMap) {
            replace(target, path, present, fitting, covered, written);
            if (!hasMap()) {
                mergeDuplicates(target, written);
            }
            return true;
        }
        // A key changes its type only through a delete, which a rejected line must not leave
        // behind.
        String deleted = target.delete(path, covered);
        try {
            replace(target, path, List.of(), fitting, deleted, written);
        } catch (ProblemException rejected) {
            replace(target, path, List.of(), present, deleted, written);
            throw rejected;
        }
        return true;
    }

    /**
     * Overlapping imports write equal siblings. Both may notice that, so the pauses are random. A
     * key with any other value is left alone.
     */
    void mergeDuplicates(Target target, Map<String, String> written) {
        String path = target.space().path(target.bucket(), key);
        for (int attempt = 0; attempt < MAX_MERGE_ATTEMPTS; attempt++) {
            if (!hasDuplicates(target.read(path, null))) {
                return;
            }
            LockSupport.parkNanos(
                    ThreadLocalRandom.current().nextLong(FIRST_MERGE_PAUSE_NANOS << attempt));
            ApiClient.ApiResponse held = target.read(path, null);
            if (!hasDuplicates(held)) {
                return;
            }
            replace(target, path, List.of(), wanted, held.context(), written);
        }
        throw new ProblemException(
                "conflict: another client keeps writing the same value to the key");
    }

    private boolean hasDuplicates(ApiClient.ApiResponse held) {
        List<ObjectLine.Restored> present =
                held.status() == 404 ? List.of() : valuesOf(held.body());
        return present.size() > wanted.size()
                && present.stream()
                        .allMatch(one ->
                                wanted.stream().anyMatch(value -> one.sameAs(value, () -> false)));
    }

    private static void replace(
            Target target,
            String path,
            List<ObjectLine.Restored> present,
            List<ObjectLine.Restored> fitting,
            @Nullable String seen,
            Map<String, String> written) {
        if (fitting.size() == 1 && MapImport.isMap(fitting.getFirst())) {
            new MapImport(fitting.getFirst()).store(target, path, present, seen);
            return;
        }
        String covered = seen;
        boolean hasDelete = fitting.stream().anyMatch(value -> value.bytes() == null);
        if (covered == null && hasDelete) {
            // A delete without a context would take the values beside it along, so one of them is
            // written first, and covered by all of them.
            covered = target.write(path, firstLive(fitting), null);
        }
        for (ObjectLine.Restored value : fitting) {
            // The same context for each: they cover what was there, and not each other.
            String context = target.write(path, value, covered);
            if (context != null) {
                written.put(path, context);
            }
        }
    }

    /** Whether its values have expired by this machine's clock, so that it leaves none. */
    boolean hasExpired() {
        return wanted.stream().anyMatch(ObjectLine.Restored::hasExpired)
                && wanted.stream().allMatch(value -> value.bytes() == null || value.hasExpired());
    }

    boolean hasMap() {
        return wanted.stream().anyMatch(MapImport::isMap);
    }

    /** A strong key has one value and no context: a write replaces what is there. */
    private boolean storeStrong(Target target, String path) {
        if (wanted.size() != 1) {
            throw new ProblemException(
                    "bad-line: there are " + wanted.size() + " values, but a strong key has one");
        }
        ObjectLine.Restored value = wanted.getFirst();
        ApiClient.ApiResponse held =
                target.client()
                        .request("GET", path, target.readHeaders(), null)
                        .successfulOrAbsent();
        if (StrongLine.value(held).sameAs(value, target::hasTtl)) {
            return false;
        }
        target.write(path, value, null);
        return true;
    }

    /**
     * Only a key that holds nothing has no context, and of deletes alone nothing is stored there.
     */
    private static ObjectLine.Restored firstLive(List<ObjectLine.Restored> values) {
        return values.stream().filter(value -> value.bytes() != null).findFirst().orElseThrow();
    }

    /**
     * All values, or where the last write wins the one that the bucket would show of them: each
     * write would replace the one before, and the line be taken for missing ever after.
     */
    private List<ObjectLine.Restored> fittingFor(Target target) {
        if (wanted.size() < 2 || !target.lastWriteWins()) {
            return wanted;
        }
        ObjectLine.Restored last = wanted.getFirst();
        for (ObjectLine.Restored value : wanted) {
            // A document sorts its siblings by dot, so of equal times the later place wins.
            last = value.writtenAt().compareTo(last.writtenAt()) >= 0 ? value : last;
        }
        return List.of(last);
    }

    /** Whether a read with this status and object document has found exactly these values. */
    static boolean isIn(Target target, int status, byte[] held, List<ObjectLine.Restored> wanted) {
        if (status == 404) {
            return wanted.stream().allMatch(value -> value.bytes() == null);
        }
        List<ObjectLine.Restored> left = new ArrayList<>(valuesOf(held));
        if (left.size() != wanted.size()) {
            return false;
        }
        for (ObjectLine.Restored value : wanted) {
            int at = 0;
            while (at < left.size() && !left.get(at).sameAs(value, target::hasTtl)) {
                at++;
            }
            if (at == left.size()) {
                return false;
            }
            left.remove(at);
        }
        return true;
    }

    private static List<ObjectLine.Restored> valuesOf(byte[] held) {
        try {
            ObjectLine.Document document = ObjectLine.read(held, true);
            return document == null ? List.of() : document.siblings();
        } catch (IOException e) {
            throw ProblemException.badResponse("the response is not an object document", e);
        }
    }

    /** A line that is being parsed. */
    @SuppressWarnings("ArrayRecordComponent") // compared by nobody
    private record Reading(byte[] bytes, long number) {

        ImportedLine plain(String keyField) {
            String key;
            try {
                key = ObjectLine.field(bytes, keyField);
            } catch (IOException e) {
                throw bad("is not JSON", e);
            }
            if (key == null || key.isEmpty()) {
                throw bad("has no field '" + keyField + "' with a string or a number", null);
            }
            return new ImportedLine(
                    number,
                    bytesOf(key),
                    List.of(
                            new ObjectLine.Restored(
                                    "application/json", ObjectLine.withoutLayout(bytes), "", "")));
        }

        private byte[] bytesOf(String key) {
            try {
                return EmbeddedValue.encoded(key, StandardCharsets.UTF_8);
            } catch (CharacterCodingException e) {
                throw bad("has an unpaired surrogate in its key", e);
            }
        }

        ImportedLine document() {
            ObjectLine.Document document;
            try {
                document = ObjectLine.read(bytes, false);
            } catch (IOException e) {
                throw bad(String.valueOf(e.getMessage()), e);
            }
            if (document == null) {
                throw bad("is not an object document; for other objects use --key-field", null);
            }
            String key = document.key();
            if (key == null) {
                throw bad("has no key", null);
            }
            if (document.siblings().isEmpty()) {
                throw bad("has an empty list of siblings", null);
            }
            bytesOf(key);
            try {
                return new ImportedLine(number, PercentEncoding.decode(key), document.siblings());
            } catch (IllegalArgumentException e) {
                throw bad(String.valueOf(e.getMessage()), e);
            }
        }

        private ProblemException bad(String why, @Nullable Exception cause) {
            ProblemException problem = new ProblemException("bad-line: line " + number + " " + why);
            if (cause != null) {
                problem.initCause(cause);
            }
            return problem;
        }
    }
}
