package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.api.ProblemException;
import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.VerifyingStream;
import coterie.cli.records.LookaheadReader;
import coterie.cli.records.RecordReader;
import coterie.cli.transfer.TableRequests;
import coterie.cli.transfer.lines.ImportedLine;
import coterie.dynamodb.request.Parameters;
import coterie.dynamodb.request.RequestParser;
import coterie.dynamodb.request.Shape;
import coterie.dynamodb.request.Shapes;
import coterie.dynamodb.table.ItemRules;
import coterie.dynamodb.table.Table;
import coterie.dynamodb.table.TableChanges;
import coterie.dynamodb.value.DynamoException;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import tools.jackson.databind.JsonNode;

/** Verifies the files of a backup without a cluster, and names every bad one. */
final class BackupCheck {

    private static final Shape.Struct ITEM_LINE =
            new Shape.Struct(Map.of("Item", new Shape.Field(Shape.Simple.ITEM, true)));

    private final BackupStore store;
    private final BackupManifest manifest;
    private final Map<String, Table> tables = new HashMap<>();
    private final List<String> problems = new ArrayList<>();

    BackupCheck(BackupStore store, BackupManifest manifest) {
        this.store = store;
        this.manifest = manifest;
    }

    /** Verifies lengths and checksums. */
    void checkBytes(List<StoredFile> files) {
        check(files, false);
    }

    /** Also parses and counts the lines, and validates the definitions of buckets and tables. */
    void checkLines(RestoreSelection selection) {
        for (RestoreSelection.Entry entry : selection.entries()) {
            if (entry.isTable()) {
                tables.put(entry.source(), define(entry.source()));
            } else {
                var _ = BucketRestore.propertiesOf(manifest, entry.source());
            }
        }
        check(selection.files(), true);
    }

    /** Returns the table as it is while a restore loads it. */
    private Table define(String name) {
        TableRequests requests =
                new TableRequests(name, Objects.requireNonNull(manifest.tables().get(name)));
        try {
            byte[] body = requests.create().toString().getBytes(UTF_8);
            JsonNode request = RequestParser.parse(body, Shapes.CREATE_TABLE).parameters();
            return TableChanges.create(name, request, 0, ThreadLocalRandom.current());
        } catch (DynamoException e) {
            throw new ProblemException(
                    "bad-backup: the definition of the table '%s' is invalid: %s"
                            .formatted(name, e.getMessage()),
                    e);
        }
    }

    private void check(List<StoredFile> files, boolean parsesLines) {
        Progress progress =
                new Progress("verifying", files.stream().mapToLong(StoredFile::bytes).sum());
        for (StoredFile file : files) {
            try (VerifyingStream in = VerifyingStream.open(store, file, progress::add)) {
                List<String> lineProblems = parsesLines ? findBadLine(file, in) : List.of();
                // A wrong checksum explains a bad line, so it takes precedence.
                in.requireIntact();
                problems.addAll(lineProblems);
            } catch (VerifyingStream.UnreadableException e) {
                // Each further file could wait for a timeout.
                String code = problems.isEmpty() ? "unreadable-backup" : "bad-backup";
                problems.add(String.valueOf(e.getMessage()));
                throw new ProblemException(
                        code
                                + ": the check stopped at a file that could not be read, and may be intact:\n  "
                                + String.join("\n  ", problems));
            } catch (IOException e) {
                problems.add(String.valueOf(e.getMessage()));
            }
        }
        if (!problems.isEmpty()) {
            throw new ProblemException(
                    "bad-backup: %s of %s cannot be restored:\n  %s"
                            .formatted(
                                    problems.size(),
                                    RestoreSelection.count(files.size(), "file"),
                                    String.join("\n  ", problems)));
        }
    }

    /** Returns the first problem, if there is one. */
    private List<String> findBadLine(StoredFile file, InputStream in) throws IOException {
        String name = store.describe(file.name());
        long lines = 0;
        try {
            RecordReader records = RecordReader.ofJson(new LookaheadReader(in));
            for (RecordReader.InputRecord line = records.next();
                    line != null;
                    line = records.next()) {
                parse(file, line);
                lines++;
            }
        } catch (ProblemException | CharConversionException e) {
            return List.of(name + ": " + e.getMessage());
        }
        return lines == file.lines()
                ? List.of()
                : List.of(
                        "%s has %s lines, but the manifest lists %s"
                                .formatted(name, lines, file.lines()));
    }

    private void parse(StoredFile file, RecordReader.InputRecord line) {
        if (file.kind() == Kind.TABLE) {
            try {
                JsonNode item =
                        RequestParser.parse(line.json(), ITEM_LINE).parameters().path("Item");
                ItemRules.checkItem(
                        Objects.requireNonNull(tables.get(file.source())), Parameters.item(item));
            } catch (DynamoException e) {
                throw new ProblemException("bad-line: " + e.getMessage()).atLine(line.line());
            }
            return;
        }
        ImportedLine parsed = ImportedLine.read(line.json(), line.line());
        try {
            parsed.requireValidIn(BucketRestore.spaceOf(file));
        } catch (ProblemException e) {
            throw e.atLine(line.line());
        }
    }
}
