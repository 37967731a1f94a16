package coterie.cli.backup;

import coterie.cli.api.ApiClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.ResponseJson;
import coterie.cli.api.TargetCluster;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.migration.OlderBuckets;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.PropertyRequests;
import coterie.cli.records.ExportLine;
import coterie.cli.records.RecordFormat;
import coterie.cli.transfer.lines.BucketImport;
import coterie.cli.transfer.lines.ImportTarget;
import coterie.cli.transfer.lines.ImportedLine;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.Grant;
import coterie.http.ExportDocuments;
import coterie.http.admin.BucketRoutes;
import coterie.http.protocol.Json;
import coterie.http.protocol.PercentEncoding;
import coterie.http.protocol.RequestRejectedException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;

/**
 * Restores a bucket's properties, ordinary keys and strong keys.
 *
 * <p>A bucket has no id that would reveal a drop between two runs. So the progress of a file is the
 * ETag of one of its keys, and a file whose key has changed is restored again. That is harmless,
 * because no key is overwritten.
 */
final class BucketRestore implements RestoreTarget {

    /** The name of the saved value which says that the bucket's keys come from this restore. */
    private static final String STARTED = ":started";

    /** A key that expires would soon look dropped, and a drop deletes the lowest key first. */
    private static final Comparator<ImportedLine> MARKER_ORDER =
            Comparator.comparing((ImportedLine line) ->
                            line.siblings().stream().anyMatch(ExportLine.ImportValue::expires))
                    .thenComparing(ImportedLine::key, Arrays::compareUnsigned);

    private final ApiClient api;
    private final RestoreSelection.Entry entry;
    private final SavedProgress saved;
    private final boolean addsOnlyMissing;
    private final String quorum;
    private JsonNode properties;

    BucketRestore(
            TargetCluster cluster,
            BackupManifest manifest,
            RestoreSelection.Entry entry,
            SavedProgress saved,
            ClusterRestore.Options options) {
        this.api = cluster.api();
        this.entry = entry;
        this.properties = propertiesOf(manifest, entry.source());
        this.saved = saved;
        this.addsOnlyMissing = options.addsOnlyMissing();
        this.quorum = options.allowsMissingMembers() ? "quorum" : "all";
    }

    /** Returns the bucket's properties in the form in which a node returns them. */
    static JsonNode propertiesOf(BackupManifest manifest, String bucket) {
        BucketProperties defaults = BucketProperties.DEFAULT;
        try {
            JsonNode stored = manifest.buckets().get(bucket);
            return OlderBuckets.convert(
                    toJson(
                            stored == null
                                    ? defaults
                                    : BucketRoutes.parseProperties(stored, defaults, 0)),
                    manifest.strictByDefault());
        } catch (RequestRejectedException e) {
            throw new ProblemException(
                    "bad-backup: the properties of the bucket '%s' are invalid: %s"
                            .formatted(bucket, e.getMessage()),
                    e);
        }
    }

    private static JsonNode toJson(BucketProperties properties) {
        return ResponseJson.parse(Json.bytes(ExportDocuments.properties(properties)));
    }

    static KeySpacePath spaceOf(StoredFile file) {
        return file.kind() == BackupManifest.Kind.STRONG
                ? KeySpacePath.STRONG
                : KeySpacePath.ORDINARY;
    }

    @Override
    public RestoreSelection.Entry entry() {
        return entry;
    }

    @Override
    public List<String> findObstacles() {
        api.requireRole(Grant.Role.WRITE, List.of(entry.target()));
        List<String> obstacles = new ArrayList<>();
        if (!addsOnlyMissing && saved.get(STARTED) == null && !isEmpty()) {
            obstacles.add("it is not empty");
        }
        JsonNode current = api.bucketProperties(entry.target());
        JsonNode defaults = toJson(BucketProperties.DEFAULT);
        if (addsOnlyMissing
                && !current.equals(properties)
                && !(current.equals(defaults) && isEmpty())) {
            System.err.println(
                    "coterie: warning: the %s keeps its properties; the backup has %s"
                            .formatted(entry.title(), properties));
            properties = current;
        } else if (!current.equals(properties) && !current.equals(defaults)) {
            obstacles.add("it has the properties " + current + " instead of " + properties);
        } else if (!current.equals(properties)) {
            api.requireRole(Grant.Role.ADMIN, List.of(entry.target()));
        }
        return obstacles;
    }

    private boolean isEmpty() {
        return isEmpty(KeySpacePath.ORDINARY)
                && (!api.hasStrongKeys() || isEmpty(KeySpacePath.STRONG));
    }

    /** A listing also returns the keys whose delete one replica has missed, so each is read. */
    private boolean isEmpty(KeySpacePath space) {
        String after = "";
        while (true) {
            String target = space.path(entry.target()) + "?limit=100" + after;
            JsonNode page = get(space, target).json();
            for (JsonNode listed : page.path("keys")) {
                byte[] key = PercentEncoding.decode(listed.asString());
                api.requireProxyPreservesKeyPath(entry.target(), key);
                if (get(space, space.path(entry.target(), key)).status() != 404) {
                    return false;
                }
            }
            if (!page.hasNonNull("next")) {
                return true;
            }
            after = "&after=" + KeyParameters.percentEncode(page.path("next").asString());
        }
    }

    /**
     * Overrides the bucket's quorums, so that no restored value exists only as a hint, and a read
     * with any R finds it.
     */
    private Map<String, String> headers(KeySpacePath space) {
        Map<String, String> headers = new HashMap<>(TargetCluster.TIMEOUT);
        if (space == KeySpacePath.ORDINARY) {
            headers.putAll(
                    Map.of("Coterie-Quorum", "strict", "Coterie-R", quorum, "Coterie-W", quorum));
        }
        return headers;
    }

    private ApiClient.ApiResponse get(KeySpacePath space, String target) {
        return api.request("GET", target, headers(space), null).requireSuccessOrNotFound();
    }

    @Override
    public LeftOut leftOut() {
        return LeftOut.read(saved, entry.files());
    }

    @Override
    public boolean hasFile(StoredFile file) {
        String marker = saved.get(file.name());
        // Any key may have been deleted since, so --only-missing checks them all.
        return !addsOnlyMissing
                && marker != null
                && marker.equals(readMarker(file, marker.split(" ", 2)[0]));
    }

    /** Returns the key's path and ETag, or null if it has no value. */
    private @Nullable String readMarker(StoredFile file, String path) {
        ApiClient.ApiResponse response = get(spaceOf(file), path);
        String etag = response.status() == 404 ? null : response.etag();
        return etag == null ? null : path + " " + etag;
    }

    @Override
    public void prepare() {
        if (!hasProperties(api)) {
            new PropertyRequests(api, TargetCluster.TIMEOUT).replace(entry.target(), properties);
        }
    }

    boolean hasProperties(ApiClient node) {
        return node.bucketProperties(entry.target()).equals(properties);
    }

    /** The bucket's n. */
    int replicaCount() {
        return properties.path("n").asInt();
    }

    @Override
    public long load(StoredFile file, InputStream in) throws IOException {
        if (!addsOnlyMissing && saved.get(STARTED) == null) {
            // Hours may have passed since the first check.
            if (!isEmpty()) {
                throw new ProblemException("not-restored: the bucket is no longer empty");
            }
            saved.put(STARTED, "");
        }
        KeySpacePath space = spaceOf(file);
        Map<String, String> headers = headers(space);
        Outcomes outcomes = new Outcomes(space);
        BucketImport lines =
                new BucketImport(
                        new ImportTarget(api, space, entry.target(), headers, true),
                        RecordFormat.EXPORT,
                        true,
                        outcomes);
        lines.storeAll(in, file.name());
        lines.requireNoFailure();
        new LeftOut(outcomes.expired, outcomes.kept).save(saved, file);
        if (outcomes.markerLine != null && outcomes.isComplete(file)) {
            String marker = readMarker(file, space.path(entry.target(), outcomes.markerLine.key()));
            if (marker != null) {
                saved.put(file.name(), marker);
            }
        }
        return outcomes.stored;
    }

    /** Counts the lines of one file, and selects the key whose ETag is saved. */
    private final class Outcomes implements BucketImport.Listener {
        private final KeySpacePath space;
        private long stored;
        private long expired;
        private long kept;
        private @Nullable ImportedLine markerLine;

        Outcomes(KeySpacePath space) {
            this.space = space;
        }

        boolean isComplete(StoredFile file) {
            return stored == file.lines();
        }

        @Override
        public synchronized void onDone(ImportedLine line, boolean wasWritten) {
            stored++;
            expired += line.hasExpired() ? 1 : 0;
            if (markerLine == null || MARKER_ORDER.compare(line, markerLine) < 0) {
                markerLine = line;
            }
        }

        @Override
        public synchronized void onKept(ImportedLine line) {
            if (addsOnlyMissing) {
                stored++;
                kept++;
            } else {
                BucketImport.Listener.super.onKept(line);
            }
        }

        @Override
        public void onRejected(@Nullable ImportedLine line, String reason) {
            System.err.println("rejected " + describe(line) + ": " + reason);
        }

        private String describe(@Nullable ImportedLine line) {
            return line == null
                    ? "a line of the " + entry.title()
                    : "the %skey '%s' of the %s"
                            .formatted(
                                    space == KeySpacePath.STRONG ? "strong " : "",
                                    PercentEncoding.encode(line.key()),
                                    entry.title());
        }
    }
}
