package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import coterie.cli.api.ApiClient;
import coterie.cli.api.DynamoClient;
import coterie.cli.api.KeySpacePath;
import coterie.cli.api.ProblemException;
import coterie.cli.api.Regions;
import coterie.cli.options.KeyPages;
import coterie.cli.transfer.ExportIndex.BucketPart;
import coterie.storage.lmdb.file.OwnerOnly;
import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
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

    private static final int BUFFER_BYTES = 64 << 10;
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
        try (FileOutputStream stream = new FileOutputStream(path.toFile(), true)) {
            OutputStream out = new BufferedOutputStream(stream, BUFFER_BYTES);
            FileChannel file = stream.getChannel();
            boolean resumes = file.size() >= export.bytes();
            file.truncate(resumes ? export.bytes() : 0);
            Consumer<@Nullable String> onPage =
                    position ->
                            Uncheck.run(() -> {
                                out.flush();
                                file.force(true);
                                omissions.save();
                                if (position != null) {
                                    export.save(directory, index, position, file.size());
                                }
                                System.err.println(
                                        export.title(index) + ": " + file.size() + " bytes");
                            });
            ExportOutput output =
                    new ExportOutput(
                            line -> Uncheck.run(() -> out.write(line)),
                            resumes ? export.after() : null,
                            onPage,
                            key -> omissions.add(Omissions.Kind.DELETED_KEY, key));
            if (part.table()) {
                writeItems(part.bucket(), output, file);
            } else if (part.strong()) {
                writeStrongKeys(part.bucket(), output);
            } else {
                writeOrdinaryKeys(part, output);
            }
        }
    }

    private void writeItems(String table, ExportOutput out, FileChannel file) throws IOException {
        try {
            new TableExport(new DynamoClient(api), table, TableImport.BACKOFF)
                    .writeTo(
                            line -> out.lines().accept((line + "\n").getBytes(UTF_8)),
                            out.after(),
                            out.onPage());
        } catch (ProblemException e) {
            omitTable(table, e, Omissions.Kind.INCOMPLETE_TABLE);
            if (e.hasCode(NO_SUCH_TABLE)) {
                out.onPage().accept(null); // empties the buffer
                file.truncate(0);
            }
        }
        out.onPage().accept(null);
    }

    private void writeStrongKeys(String bucket, ExportOutput out) {
        if (isUnavailable(api, KeySpacePath.STRONG.path(bucket))) {
            omissions.add(Omissions.Kind.STRONG_BUCKET, bucket);
        } else {
            new StrongExport(api, new KeyPages(bucket), headers, out).run();
        }
    }

    /**
     * Needs all primaries, since only one may have a write. If members are down, it takes what the
     * others have, and the node tells whether that can lack an acknowledged write.
     */
    private void writeOrdinaryKeys(BucketPart part, ExportOutput out) {
        String path = OrdinaryExport.path(part.bucket());
        ApiClient reader = regions.readerOfAllKeys(api);
        // Where a strict read fails, a sloppy one returns the rest.
        if (isUnavailable(reader, path)) {
            reader = reader.withHeader("Coterie-Quorum", "sloppy");
        }
        reader =
                reader.withHeader(
                        "Coterie-R", buckets.unreachableMembers().isEmpty() ? "all" : "1");
        if (isUnavailable(reader, path)) {
            omissions.add(Omissions.Kind.INCOMPLETE_BUCKET, part.bucket());
            return;
        }
        KeyPages pages = new KeyPages(part.bucket());
        Consumer<@Nullable String> onPage =
                position -> {
                    requireNoNewMissingRegion(pages);
                    out.onPage().accept(position);
                };
        new OrdinaryExport(
                        reader,
                        pages,
                        headers,
                        () -> onPartialRead(part),
                        new ExportOutput(out.lines(), out.after(), onPage, out.onDeleted()))
                .run();
    }

    private boolean isUnavailable(ApiClient reader, String path) {
        return !buckets.unreachableMembers().isEmpty()
                && reader.request("GET", path + "?limit=1", headers, null).status() == 503;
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
}
