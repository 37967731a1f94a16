package coterie.cli.transfer;

import coterie.cli.api.AnonymousAccess;
import coterie.cli.api.AnonymousAccess.Copy;
import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.api.Retries;
import coterie.cli.api.TargetCluster;
import coterie.cli.command.StandardStream;
import coterie.cli.command.Subcommand;
import coterie.cli.migration.OlderBuckets;
import coterie.cli.options.ClientOptions;
import coterie.cli.options.KeyParameters;
import coterie.cli.options.PropertyRequests;
import coterie.cli.transfer.lines.ImportTarget;
import coterie.cluster.metadata.Grant;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
        name = "import-all",
        description = {
            "Imports a directory that 'export-all' wrote.",
            "It sets bucket properties first, and creates missing tables. After an interruption,"
                    + " run it again to resume: finished buckets and tables are skipped."
        },
        footer = "coterie import-all dump",
        mixinStandardHelpOptions = true)
public final class ImportAllCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Quorums quorums = new ClientOptions.Quorums();

    @Option(
            names = "--continue",
            description = "list rejected lines and continue, instead of stopping at the first")
    private boolean skipsRejectedLines;

    @Option(
            names = "--allow-open",
            description =
                    "import data that needed an access token, even if anybody can read it in this"
                            + " cluster")
    private boolean allowsOpen;

    @Parameters(paramLabel = "DIR", description = "the directory that 'export-all' wrote")
    private Path directory = Path.of("");

    private final Retries retries = new Retries(Retries.BACKOFF);

    @Override
    public Integer call() throws IOException, InterruptedException {
        StandardStream.rejectDashAsDirectory(directory);
        ExportIndex export = finishedExport();
        ApiClient api = client.client();
        api.requireRole(
                Grant.Role.WRITE,
                export.parts().stream().map(ExportIndex.BucketPart::bucket).toList());
        for (int part = 0; part < export.parts().size(); part++) {
            if (export.hasTableAt(part)) {
                new ExportedTable(api, export, export.parts().get(part).bucket())
                        .requireImportable();
            }
        }
        TargetCluster cluster = TargetCluster.connect(client.memberClients(api));
        boolean isOtherCluster = !export.cluster().equals(cluster.id());
        if (isOtherCluster && !allowsOpen) {
            requireProtection(api, export);
        }
        setProperties(api, export);
        if (isOtherCluster) {
            cluster.raiseFencingFloor(
                    export.fencingFloor(),
                    Files.getLastModifiedTime(directory.resolve(ExportIndex.FILE_NAME)).toMillis());
        }
        String name = "imported-into-" + KeyParameters.percentEncode(cluster.id());
        DurableFile progress = new DurableFile(directory, name);
        int finishedParts =
                progress.read() instanceof DurableFile.Intact saved
                        ? ByteBuffer.wrap(saved.bytes()).getInt()
                        : 0;
        if (finishedParts > 0) {
            System.err.println(
                    "skipping the buckets that an earlier run finished: %s; delete %s to start over"
                            .formatted(finishedParts, directory.resolve(name)));
        }
        boolean isComplete = true;
        for (; finishedParts < export.parts().size(); finishedParts++) {
            if (isComplete && Files.isWritable(directory)) {
                progress.write(ByteBuffer.allocate(Integer.BYTES).putInt(finishedParts).array());
            }
            isComplete &= importPart(api, export, finishedParts);
        }
        if (!isComplete) {
            throw new ProblemException("incomplete: the lines named above were not imported");
        }
        if (Files.isWritable(directory)) {
            Files.deleteIfExists(directory.resolve(name));
            DurableFile.syncDirectory(directory);
        }
        var _ = new Omissions(directory).report();
        System.err.println("imported all of " + directory);
        return 0;
    }

    private ExportIndex finishedExport() throws IOException {
        if (Files.isRegularFile(directory)) {
            throw new NotDirectoryException(directory.toString());
        }
        ExportIndex export = ExportIndex.load(directory);
        if (export != null && export.isFinished()) {
            return export;
        }
        String reason;
        if (export != null) {
            reason = "run 'export-all' again to finish it";
        } else if (!Files.exists(directory)) {
            reason = "there is no such directory";
        } else if (ExportIndex.hasBucketFiles(directory)) {
            reason = "its export.json is missing: restore that, or give each file to 'import'";
        } else {
            reason = "it has no export.json";
        }
        throw new ProblemException(
                "not-imported: " + directory + " does not contain a finished export; " + reason);
    }

    private static void requireProtection(ApiClient api, ExportIndex export) {
        List<String> roles = export.anonymousRoles();
        if (roles != null) {
            List<Copy> copies = export.parts().stream().map(ImportAllCommand::copyOf).toList();
            new AnonymousAccess(roles)
                    .requireProtection(api, copies, "not-imported: nothing was changed", "run");
        }
    }

    private static Copy copyOf(ExportIndex.BucketPart part) {
        String name = part.bucket();
        return new Copy(name, name, (part.table() ? "table '" : "bucket '") + name + "'");
    }

    private void setProperties(ApiClient api, ExportIndex export) {
        Map<String, JsonNode> changed = new TreeMap<>(export.properties());
        changed.replaceAll(
                (_, properties) -> OlderBuckets.convert(properties, export.strictByDefault()));
        changed.entrySet()
                .removeIf(entry -> entry.getValue().equals(api.bucketProperties(entry.getKey())));
        api.requireRole(Grant.Role.ADMIN, changed.keySet());
        changed.forEach(new PropertyRequests(api, quorums.timeoutHeaders())::replace);
    }

    /** Returns whether no line was rejected. */
    private boolean importPart(ApiClient api, ExportIndex export, int index)
            throws IOException, InterruptedException {
        ExportIndex.BucketPart part = export.parts().get(index);
        System.err.println(export.title(index));
        Path file = export.file(directory, index);
        if (Files.size(file) != export.lengths().get(index)) {
            throw new ProblemException(
                    "not-imported: "
                            + file
                            + " has "
                            + Files.size(file)
                            + " bytes, but was exported with "
                            + export.lengths().get(index));
        }
        if (part.table()) {
            try (InputStream in = Files.newInputStream(file)) {
                return !export.hasTableAt(index)
                        || new ExportedTable(api, export, part.bucket())
                                .importFrom(in, skipsRejectedLines);
            }
        }
        Map<String, String> headers = part.strong() ? quorums.timeoutHeaders() : quorums.headers();
        ImportTarget target =
                new ImportTarget(
                        api.withRetries(retries), part.space(), part.bucket(), headers, false);
        try (InputStream in = Files.newInputStream(file)) {
            return new ImportCommand(skipsRejectedLines).importFrom(in, target) == 0;
        }
    }
}
