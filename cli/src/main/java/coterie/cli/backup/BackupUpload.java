package coterie.cli.backup;

import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupManifest.Kind;
import coterie.cli.backup.store.BackupManifest.StoredFile;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.ManifestJson;
import coterie.cli.records.LineBuffer;
import coterie.config.FileProblem;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Divides the lines of one backup into gzipped files, and stores each file as soon as it is full.
 * Closing it deletes the stored files again, unless the manifest was stored.
 */
final class BackupUpload implements AutoCloseable {

    /** A new file starts after this many bytes of uncompressed lines. */
    static final long FILE_BYTES = 64 << 20;

    /** Matches the directory of a backup's files, as {@link BackupStore#list} returns it. */
    static final Pattern DIRECTORY_NAME =
            Pattern.compile("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}/");

    /** Matches the files in that directory, including partly written ones. */
    static final Pattern FILE_NAME =
            Pattern.compile("\\d{6,}-[a-z0-9_-]*\\.jsonl\\.gz(\\.\\d+\\.part)?");

    private static final int MAX_NAME_LENGTH = 64;

    private final String id;
    private final BackupStore store;
    private final Path directory;
    private final long fileBytes;
    private final LineBuffer lines = new LineBuffer(FastGzip::new);
    private final Map<Source, OpenFile> openFiles = new LinkedHashMap<>();
    private final List<StoredFile> storedFiles = new ArrayList<>();

    /** Includes a file whose upload failed, because it may have been stored nevertheless. */
    private final List<String> sentNames = new ArrayList<>();

    private int fileCount;
    private boolean keepsFiles;

    private record Source(Kind kind, String name) {}

    private static final class OpenFile {
        final Path path;
        long lineCount;
        long uncompressedBytes;

        OpenFile(Path path) {
            this.path = path;
        }
    }

    /** Compression would otherwise take most of the merge's time. */
    private static final class FastGzip extends GZIPOutputStream {
        FastGzip(OutputStream file) throws IOException {
            super(file, 16 << 10);
            def.setLevel(Deflater.BEST_SPEED);
        }
    }

    BackupUpload(String id, BackupStore store, Path work, long fileBytes) throws IOException {
        this.id = id;
        this.store = store;
        this.directory = Files.createTempDirectory(work, "merge-");
        this.fileBytes = fileBytes;
    }

    /** Adds a line of a bucket or table. */
    void add(Kind kind, String name, byte[] line) throws IOException {
        Source source = new Source(kind, name);
        OpenFile file =
                openFiles.computeIfAbsent(
                        source, _ -> new OpenFile(directory.resolve(nextFileName(name))));
        lines.add(file.path, line);
        file.lineCount++;
        file.uncompressedBytes += line.length + 1;
        if (file.uncompressedBytes >= fileBytes) {
            put(source, file);
            openFiles.remove(source);
        }
    }

    /** The number makes the name unique. The rest is only a hint for people. */
    private String nextFileName(String source) {
        String safe = source.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9-]", "_");
        return String.format(
                Locale.ROOT,
                "%06d-%s.jsonl.gz",
                ++fileCount,
                safe.substring(0, Math.min(safe.length(), MAX_NAME_LENGTH)));
    }

    private void put(Source source, OpenFile file) throws IOException {
        lines.flush(file.path);
        MessageDigest digest = ManifestJson.sha256();
        long bytes =
                Files.copy(
                        file.path, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
        String name = id + "/" + file.path.getFileName();
        StopSignal.throwIfInterrupted();
        sentNames.add(name);
        store.put(name, file.path);
        String sha256 = HexFormat.of().formatHex(digest.digest());
        storedFiles.add(
                new StoredFile(name, source.kind(), source.name(), bytes, file.lineCount, sha256));
    }

    /** Stores the last file of each bucket and table, and returns all files. */
    List<StoredFile> finishFiles() throws IOException {
        Progress progress = new Progress("storing the last files", openFiles.size());
        for (Map.Entry<Source, OpenFile> file : openFiles.entrySet()) {
            put(file.getKey(), file.getValue());
            progress.add(1);
        }
        openFiles.clear();
        return storedFiles.stream()
                .sorted(Comparator.comparing(StoredFile::kind).thenComparing(StoredFile::source))
                .toList();
    }

    /** Stores the manifest, which completes the backup. */
    void commit(byte[] manifest) throws IOException {
        Path file = directory.resolve(BackupManifest.NAME);
        try {
            Files.write(file, manifest);
        } catch (IOException e) {
            throw FileProblem.naming(file, e);
        }
        keepsFiles = true;
        try {
            store.put(BackupManifest.NAME, file);
        } catch (IOException e) {
            keepsFiles = mayBeStored(manifest);
            throw e;
        }
    }

    /** A request whose response was lost may have succeeded, and its manifest needs the files. */
    private boolean mayBeStored(byte[] manifest) {
        try (InputStream stored = store.open(BackupManifest.NAME)) {
            return Arrays.equals(stored.readNBytes(manifest.length + 1), manifest);
        } catch (NoSuchFileException _) {
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    @Override
    public void close() throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Files.delete(file);
            }
            Files.delete(directory);
        } finally {
            if (!keepsFiles) {
                deleteStoredFiles();
            }
        }
    }

    /** Stops at the first failure, because each request to an unreachable store may time out. */
    private void deleteStoredFiles() {
        // A pending interrupt would abort the requests.
        var _ = Thread.interrupted();
        try {
            for (String name : sentNames) {
                store.delete(name);
            }
        } catch (IOException e) {
            System.err.println(
                    "coterie: warning: the files of the failed backup remain in %s: %s"
                            .formatted(store.describe(id), FileProblem.reason(e)));
        }
    }
}
