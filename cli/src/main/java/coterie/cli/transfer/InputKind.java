package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;

/** The files and directories that commands write, and the command that reads each. */
enum InputKind {
    CLUSTER_BACKUP("a backup of 'backup-all'; use 'coterie restore-all PATH'"),
    EXPORT("an export of 'export-all'; use 'coterie import-all PATH'"),
    DATA_DIRECTORY("a node's data directory; use 'coterie serve --data PATH'"),
    TABLE_ITEMS("an export of a DynamoDB table; use 'coterie import --table TABLE PATH'"),
    KEYS("an export of one bucket; use 'coterie import BUCKET PATH'"),
    METADATA("a node's cluster metadata; use 'coterie recover --data DIR --with PATH'"),
    NODE_BACKUP(
            "the backup of one node; use 'coterie restore PATH --data DIR',"
                    + " or 'coterie export-all DIR --from-backups' with those of all nodes"),
    NODE_BACKUPS(
            "a directory of node backups; give its files to 'coterie restore'"
                    + " or 'coterie export-all DIR --from-backups'"),
    CLUSTER_BACKUPS(
            "a directory of backups; list them with 'coterie backup-all PATH --list',"
                    + " and give one to 'coterie restore-all'"),
    BACKUP_MANIFEST("part of a backup; give its directory to 'coterie restore-all'"),
    EXPORT_INDEX("part of an export; give its directory to 'coterie import-all'");

    private static final String MANIFEST_NAME = "backup.json";

    /** Enough for a line's bucket and longest key. */
    private static final int HEAD_BYTES = 32 * 1024;

    private static final int MAX_EXAMINED_FILES = 100;

    private final String advice;

    InputKind(String advice) {
        this.advice = advice;
    }

    String adviceFor(Path path) {
        return path + " is " + advice.replace("PATH", path.toString());
    }

    /** Whether the path looks like this kind. A directory can be of several kinds. */
    boolean matches(Path path) {
        return switch (this) {
            case CLUSTER_BACKUP -> Files.exists(path.resolve(MANIFEST_NAME));
            case EXPORT -> Files.exists(path.resolve(ExportIndex.FILE_NAME));
            case DATA_DIRECTORY -> Files.exists(path.resolve("coterie.folder"));
            case TABLE_ITEMS ->
                    startsWith(path, "\\{\\s*\"Items?\"\\s*:")
                            || contains(path, 3, file -> file.endsWith("manifest-files.json"));
            case KEYS ->
                    startsWith(
                            path,
                            "\\{\"bucket\":\"[^\"]*\",\"key\":\"(?>.*?\",\")(version|context|siblings)\":");
            case METADATA -> startsWith(path, ".{5}coterie agreement");
            case NODE_BACKUP -> startsWith(path, "PK.{28}manifest\\.json");
            case NODE_BACKUPS -> contains(path, 1, NODE_BACKUP::matches);
            case CLUSTER_BACKUPS -> contains(path, 1, CLUSTER_BACKUP::matches);
            case BACKUP_MANIFEST ->
                    path.endsWith(MANIFEST_NAME) && startsWith(path, "\\{\\s*\"format\"");
            case EXPORT_INDEX ->
                    path.endsWith(ExportIndex.FILE_NAME) && startsWith(path, "\\{\"cluster\"");
        };
    }

    private static boolean startsWith(Path file, String regex) {
        // Opening a pipe again could block.
        if (!Files.isRegularFile(file)) {
            return false;
        }
        try (InputStream raw = Files.newInputStream(file);
                InputStream in = file.toString().endsWith(".gz") ? new GZIPInputStream(raw) : raw) {
            String head = new String(in.readNBytes(HEAD_BYTES), ISO_8859_1);
            return Pattern.compile(regex, Pattern.DOTALL).matcher(head).lookingAt();
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean contains(Path directory, int depth, Predicate<Path> test) {
        try (Stream<Path> files = Files.walk(directory, depth, FileVisitOption.FOLLOW_LINKS)) {
            return files.skip(1).limit(MAX_EXAMINED_FILES).anyMatch(test);
        } catch (IOException | UncheckedIOException _) {
            return false;
        }
    }
}
