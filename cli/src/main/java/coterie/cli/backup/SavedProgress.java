package coterie.cli.backup;

import coterie.cli.api.ProblemException;
import coterie.http.protocol.Json;
import coterie.storage.lmdb.file.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a restore remembers about one bucket or table, as named values in a durable file. */
final class SavedProgress {

    private final Path path;
    private final DurableFile file;
    private final Map<String, String> values = new TreeMap<>();

    SavedProgress(Path directory, String name) throws IOException {
        path = directory.resolve(name);
        file = new DurableFile(directory, name);
        switch (file.read()) {
            case DurableFile.Absent _ -> {}
            case DurableFile.Intact saved ->
                    Json.parseObject(saved.bytes())
                            .forEachEntry((key, value) -> values.put(key, value.asString()));
            case DurableFile.Corrupt _ ->
                    throw new ProblemException(
                            "not-restored: the saved progress %s is corrupt; to start over, delete"
                                            .formatted(path)
                                    + " its directory and what has been restored");
        }
    }

    @Nullable String get(String key) {
        return values.get(key);
    }

    void put(String key, String value) throws IOException {
        values.put(key, value);
        try {
            file.write(Json.bytes(values));
        } catch (IOException e) {
            throw RestoreDirectory.unwritable(path, e);
        }
    }

    /** Saves this as the only value. */
    void reset(String key, String value) throws IOException {
        values.clear();
        put(key, value);
    }
}
