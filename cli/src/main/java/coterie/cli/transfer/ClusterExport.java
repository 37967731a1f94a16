package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.Regions;
import coterie.cli.api.ResponseJson;
import coterie.cli.options.KeyPages;
import coterie.cli.transfer.ExportIndex.BucketPart;
import coterie.cluster.bucket.ReplicaCount;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.commons.io.function.Uncheck;
import org.jspecify.annotations.Nullable;

/** Writes the directory of {@code export-all} from a running cluster. A second run resumes. */
final class ClusterExport {

    private static final String NO_SUCH_TABLE = "ResourceNotFoundException";

    private final ApiClient api;
    private final ClusterBuckets buckets;
    private final Regions regions;
    private final Map<String, String> headers;
    private final Path directory;
    private final Omissions omissions;

    ClusterExport(
            ApiClient api,
            ClusterBuckets buckets,
            Map<String, String> headers,
            Path directory,
            Omissions omissions) {
        this.api = api;
        this.buckets = buckets;
        this.regions = buckets.regions();
        this.headers = headers;
        this.directory = directory;
        this.omissions = omissions;
    }

    /**
     * @param previous the unfinished export in the directory, or null
     */
    void write(@Nullable ExportIndex previous) throws IOException {
        if (previous == null) {
            omissions.clear();
        }
        omissions.remove(Omissions.Kind.TABLE);
        omissions.remove(Omissions.Kind.UNLISTED_TABLES);
        omissions.remove(Omissions.Kind.LOST_DATA);
        api.membersWithLosses().forEach(id -> omissions.add(Omissions.Kind.LOST_DATA, id));
        ExportIndex current = buckets.newExportIndex(fetchTables());
        ExportIndex export = previous == null ? current : previous.resumed(current, directory);
        buckets.unreachableMembers()
                .forEach(id -> omissions.add(Omissions.Kind.MISSING_MEMBER, id));
        regions.unreachable()
                .forEach(region -> omissions.add(Omissions.Kind.MISSING_REGION, region));
        omissions.save();
        export.save(directory, export.finishedPartCount(), export.after(), export.bytes());
        for (int part = export.finishedPartCount(); part < export.parts().size(); part++) {
            writePart(export, part);
            omissions.save();
            export = export.save(directory, part + 1, null, 0);
        }
    }

    private Map<String, TableDefinition> fetchTables() {
        Map<String, TableDefinition> tables = new TreeMap<>();
        for (String name : tableNames()) {
            try {
                tables.put(name, TableDefinition.fetch(new DynamoClient(api), name));
            } catch (ProblemException e) {
                omitTable(name, e, Omissions.Kind.TABLE);
            }
        }
        return tables;
    }

    private List<String> tableNames() {
        try {
            // Tables are stored in strong keys, so listing them would enable strong keys in a
            // cluster that does not use them.
            return api.hasStrongKeys() ? new DynamoClient(api).tableNames() : List.of();
        } catch (ProblemException e) {
            omissions.add(Omissions.Kind.UNLISTED_TABLES, String.valueOf(e.getMessage()));
            return List.of();
        }
    }

    /** Fails instead if no member is down, since a resumed run may then read the table. */
    private void omitTable(String name, ProblemException problem, Omissions.Kind kind) {
        if (problem.hasCode(NO_SUCH_TABLE)) {
            omissions.add(Omissions.Kind.DELETED_TABLE, name);
        } else if (buckets.unreachableMembers().isEmpty()) {
            throw problem.withSuffix(
                    "\nRun the command again to continue with the table '" + name + "'.");
        } else {
            omissions.add(kind, name);
        }
    }

    private void writePart(ExportIndex export, int index) throws IOException {
        BucketPart part = export.parts().get(index);
        Path path = export.file(directory, index);
        OwnerOnly.createDirectory(path.resolveSibling(""));
        OwnerOnly.open(path, CREATE, WRITE).close();
        try (FileOutputStream out = new FileOutputStream(path.toFile(), true)) {
            FileChannel file = out.getChannel();
            boolean resumes = file.size() >= export.bytes();
            file.truncate(resumes ? export.bytes() : 0);
            Consumer<List<String>> onPage =
                    keys ->
                            Uncheck.run(() -> {
                                file.force(true);
                                omissions.save();
                                if (!keys.isEmpty()) {
                                    export.save(directory, index, keys.getLast(), file.size());
                                }
                                System.err.println(
                                        export.title(index) + ": " + file.size() + " bytes");
                            });

            ExportCommand.Output output =
                    new ExportCommand.Output(
                            bytes -> Uncheck.run(() -> out.write(bytes)),
                            resumes ? export.after() : null,
                            onPage,
                            key -> omissions.add(Omissions.Kind.DELETED_KEY, key));
            if (part.table()) {
                writeItems(part.bucket(), output, file);
            } else {
                writeKeys(part, output);
            }
        }
    }

    private void writeItems(String table, ExportCommand.Output out, FileChannel file)
            throws IOException {
        try {
            new TableExport(new DynamoClient(api), table, TableImport.BACKOFF)
                    .writeTo(
                            line -> out.bytes().accept((line + "\n").getBytes(UTF_8)),
                            out.after(),
                            position -> out.onPage().accept(List.of(position)));
        } catch (ProblemException e) {
            omitTable(table, e, Omissions.Kind.INCOMPLETE_TABLE);
            if (e.hasCode(NO_SUCH_TABLE)) {
                file.truncate(0);
            }
        }
        out.onPage().accept(List.of());
    }

    private void writeKeys(BucketPart part, ExportCommand.Output out) {
        ApiClient reader = part.strong() ? api : readerOfOrdinaryKeys(part);
        String readQuorum = readQuorum(reader, part);
        if (readQuorum == null) {
            omissions.add(
                    part.strong() ? Omissions.Kind.STRONG_BUCKET : Omissions.Kind.INCOMPLETE_BUCKET,
                    part.bucket());
            return;
        }
        KeyPages pages = new KeyPages(part.bucket());
        Consumer<List<String>> onPage =
                keys -> {
                    requireNoNewMissingRegion(pages);
                    out.onPage().accept(keys);
                };
        ExportCommand.export(
                reader,
                part.space(),
                pages,
                readQuorum,
                false,
                () -> onPartialRead(part),
                headers,
                new ExportCommand.Output(out.bytes(), out.after(), onPage, out.onDeleted()));
    }

    /** Where a strict read fails, a sloppy one returns the rest, and says if that is incomplete. */
    private ApiClient readerOfOrdinaryKeys(BucketPart part) {
        ApiClient reader = regions.readerOfAllKeys(api);
        return !buckets.unreachableMembers().isEmpty() && probe(reader, part, null).status() == 503
                ? reader.withHeader("Coterie-Quorum", "sloppy")
                : reader;
    }

    private void onPartialRead(BucketPart part) {
        if (buckets.unreachableMembers().isEmpty()) {
            throw ExportCommand.partialReadError().withSuffix("; run the command again");
        }
        omissions.add(Omissions.Kind.INCOMPLETE_BUCKET, part.bucket());
    }

    /** Reads can succeed without a region, for example if there are more regions than N. */
    private void requireNoNewMissingRegion(KeyPages pages) {
        for (String region : pages.warning().missingRegions()) {
            if (!regions.unreachable().contains(region)) {
                throw new ProblemException(
                        "incomplete: the region %s has become unreachable; run the command again"
                                .formatted(region));
            }
        }
    }

    /**
     * Returns R for the export: all primaries, since only one may have a write, minus the members
     * that are down. Records the bucket as incomplete if that R does not overlap its writes.
     * Returns null if no replica of some keys remains.
     */
    private @Nullable String readQuorum(ApiClient reader, BucketPart part) {
        if (buckets.unreachableMembers().isEmpty()) {
            return "all";
        }
        if (part.strong()) {
            return probe(reader, part, null).status() == 503 ? null : "all";
        }
        ApiClient.ApiResponse all = probe(reader, part, "all");
        int replicas =
                all.status() == 503 ? ResponseJson.parse(all.body()).path("required").asInt() : 0;
        if (replicas == 0) {
            all.requireSuccess();
            return "all";
        }
        int remaining = replicas - regions.maxDownReplicas();
        int w = ApiClient.quorumSize(api.bucketProperties(part.bucket()).path("w"), replicas);
        int overlap = new ReplicaCount.Exactly(w).overlap(replicas);
        // The members that are down need not be replicas of the same keys.
        if (overlap > Math.max(1, remaining)) {
            if (probe(reader, part, Integer.toString(overlap)).status() != 503) {
                return Integer.toString(overlap);
            }
            omissions.add(Omissions.Kind.INCOMPLETE_BUCKET, part.bucket());
        }
        if (remaining > 0) {
            return Integer.toString(remaining);
        }
        return probe(reader, part, "1").status() == 503 ? null : "1";
    }

    private ApiClient.ApiResponse probe(ApiClient reader, BucketPart part, @Nullable String r) {
        return reader.request(
                "GET",
                part.space().path(part.bucket()) + "?limit=1",
                KeyPages.completeListing(headers, r),
                null);
    }
}
