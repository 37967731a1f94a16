package coterie.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cli.backup.store.BackupManifest;
import coterie.cli.backup.store.BackupStore;
import coterie.cli.backup.store.DirectoryStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.GZIPInputStream;

/** A store in a directory that records the order of its files. Tests override it to fail. */
class RecordingStore implements BackupStore {

    private final BackupStore directory;
    private final List<String> names = new ArrayList<>();

    RecordingStore(Path directory) {
        this.directory = new DirectoryStore(directory);
    }

    /** All files that were stored, including those deleted since. */
    List<String> names() {
        return names;
    }

    List<String> lines(BackupManifest.StoredFile file) throws IOException {
        try (InputStream in = new GZIPInputStream(open(file.name()))) {
            return new String(in.readAllBytes(), UTF_8).lines().toList();
        }
    }

    @Override
    public void prepareForBackup() throws IOException {
        directory.prepareForBackup();
    }

    @Override
    public void put(String name, Path file) throws IOException {
        directory.put(name, file);
        names.add(name);
    }

    @Override
    public InputStream open(String name) throws IOException {
        return directory.open(name);
    }

    @Override
    public List<String> list() throws IOException {
        return directory.list();
    }

    @Override
    public BackupStore child(String name) throws IOException {
        return directory.child(name);
    }

    @Override
    public void delete(String name) throws IOException {
        directory.delete(name);
    }

    @Override
    public String describe(String name) {
        return directory.describe(name);
    }

    @Override
    public void close() {}
}
