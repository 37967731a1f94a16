package coterie.ycsb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import coterie.client.Coterie;
import coterie.client.PropertyChanges;
import coterie.client.Request;
import coterie.junit.CoterieCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.UUID;
import java.util.Vector;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import site.ycsb.ByteIterator;
import site.ycsb.DBException;
import site.ycsb.RandomByteIterator;
import site.ycsb.Status;
import site.ycsb.StringByteIterator;

@SuppressWarnings("JdkObsolete") // YCSB scans into a Vector
class CoterieDBTest {

    private static final String TOKEN = UUID.randomUUID().toString();

    @RegisterExtension
    static final CoterieCluster cluster = CoterieCluster.of(3, "--root-token-file=" + tokenFile());

    private final List<CoterieDB> bindings = new ArrayList<>();

    @AfterEach
    void cleanUp() {
        bindings.forEach(CoterieDB::cleanup);
    }

    @ParameterizedTest
    @ValueSource(strings = {"strong=false", "strong=true", "n=2 r=all w=2 quorum=strict"})
    void concurrentUpdatesKeepEachOthersFields(String settings) throws DBException {
        String key = settings;
        assertEquals(Status.OK, open(settings).insert("hot", key, values("kept", "old")));
        Map<String, String> expected = new HashMap<>(Map.of("kept", "old"));
        List<CompletableFuture<Void>> writers = new ArrayList<>();
        for (String field : List.of("a", "b", "c", "d")) {
            CoterieDB db = open(settings);
            Runnable updates =
                    () -> {
                        for (int i = 0; i < 30; i++) {
                            assertEquals(Status.OK, db.update("hot", key, values(field, "v" + i)));
                        }
                    };
            writers.add(CompletableFuture.runAsync(updates, task -> new Thread(task).start()));
            expected.put(field, "v29");
        }
        writers.forEach(CompletableFuture::join);

        assertEquals(expected, read(open(settings), "hot", key));
        String route = settings.equals("strong=true") ? "/v1/strong" : "/v1/kv";
        Request get = Request.of("GET", route + "/hot/" + key.replace(" ", "%20"));
        assertEquals(200, admin().send(get).join().status(), "siblings would return 300");
    }

    @ParameterizedTest
    @CsvSource({"scan, false", "scan@, false", "scan, true", "scan@, true"})
    void scansReturnTheNextRecordsInOrder(String table, boolean isStrong) throws DBException {
        CoterieDB db = open("strong=" + isStrong);
        List<String> keys =
                new ArrayList<>(IntStream.range(100, 240).mapToObj(i -> "k% " + i).toList());
        for (String key : keys) {
            Map<String, String> fields = Map.of("key", key, "other", "x");
            assertEquals(
                    Status.OK,
                    db.insert(table, key, StringByteIterator.getByteIteratorMap(fields)));
        }
        String deleted = keys.remove(2);
        assertEquals(Status.OK, db.delete(table, deleted));

        assertEquals(Status.NOT_FOUND, db.read(table, deleted, null, new HashMap<>()));
        assertEquals(keys.subList(1, 2), scan(db, table, keys.get(1), 1));
        assertEquals(keys.subList(2, 3), scan(db, table, deleted, 1));
        assertEquals(keys.subList(1, 136), scan(db, table, keys.get(1), 135));
        assertEquals(keys.subList(130, 139), scan(db, table, keys.get(130), 2_000));
        assertEquals(List.of(), scan(db, table, "z", 5));
    }

    @Test
    void partialResultsAndMissedQuorumsAreNotOk() throws DBException {
        CoterieDB db = open("quorum=strict");
        for (String table : List.of("weak", "weak@")) {
            // With W = 1, a node that is down may hold the only copy of a record.
            admin().updateProperties(table, PropertyChanges.NONE.r(1).w(1)).join();
            assertEquals(Status.OK, open("w=3").insert(table, "k", values("f", "v")));
        }
        cluster.kill("n3");

        assertEquals("partial", db.scan("weak", "a", 5, null, new Vector<>()).getName());
        // A range read promises only its R, which is 1.
        assertEquals(Status.OK, db.scan("weak@", "a", 5, null, new Vector<>()));
        assertEquals("partial", db.delete("weak", "k").getName());
        assertEquals(Status.OK, open("w=2").update("weak", "k", values("f", "v")));
        assertNotEquals(Status.OK, open("w=3").update("weak", "k", values("f", "v")));
        assertNotEquals(Status.OK, open("r=all").read("weak", "k", null, new HashMap<>()));
        assertNotEquals(Status.OK, open("r=all").scan("weak@", "a", 5, null, new Vector<>()));
    }

    @Test
    void anInsertThatIsRetriedStoresWholeValues() throws DBException {
        Map<String, ByteIterator> values = Map.of("f", new RandomByteIterator(100));
        assertEquals("unauthorized", open("token=wrong").insert("retry", "k", values).getName());

        assertEquals(Status.OK, open("strong=false").insert("retry", "k", values));

        assertEquals(100, read(open("strong=false"), "retry", "k").get("f").length());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "n=10 | coterie.n is '10', but must be from 1 to 9",
                "n=2 w=3 | coterie.w is '3', but must be from 1 to 2, one, quorum or all",
                "r=0 | coterie.r is '0', but must be from 1 to 9",
                "quorum=all | coterie.quorum is 'all', but must be sloppy, strict or local",
                "strong=yes | coterie.strong is 'yes', but must be true or false",
                "strong=true r=1 | coterie.r does not apply to strong keys",
                "url=x | coterie.url is unknown",
                "urls=n1 | coterie.urls: [n1] must be one or more URLs",
                "token= | coterie.token: an access token must be one word",
                "ca=missing.pem | coterie.ca is 'missing.pem', but must be a readable PEM file"
            })
    void aBadPropertyIsNamed(String settings, String message) {
        DBException failure = assertThrows(DBException.class, () -> open(settings));
        assertTrue(failure.getMessage().startsWith(message), failure.getMessage());
    }

    @Test
    void theUrlsAreRequired() {
        DBException failure = assertThrows(DBException.class, new CoterieDB()::init);
        assertTrue(failure.getMessage().startsWith("coterie.urls is required"));
    }

    private CoterieDB open(String settings) throws DBException {
        Properties properties = new Properties();
        properties.setProperty("coterie.urls", String.join(",", cluster.urls()));
        properties.setProperty("coterie.token", TOKEN);
        for (String setting : settings.split(" ", -1)) {
            String[] parts = setting.split("=", 2);
            properties.setProperty("coterie." + parts[0], parts[1]);
        }
        CoterieDB db = new CoterieDB();
        db.setProperties(properties);
        db.init();
        bindings.add(db);
        return db;
    }

    private static Coterie admin() {
        return cluster.client().with("Authorization", "Bearer " + TOKEN);
    }

    private static Map<String, ByteIterator> values(String field, String value) {
        return Map.of(field, new StringByteIterator(value));
    }

    private static Map<String, String> read(CoterieDB db, String table, String key) {
        Map<String, ByteIterator> result = new HashMap<>();
        assertEquals(Status.OK, db.read(table, key, null, result));
        return StringByteIterator.getStringMap(result);
    }

    private static List<String> scan(CoterieDB db, String table, String start, int count) {
        Vector<HashMap<String, ByteIterator>> result = new Vector<>();
        assertEquals(Status.OK, db.scan(table, start, count, Set.of("key"), result));
        result.forEach(fields -> assertEquals(Set.of("key"), fields.keySet()));
        return result.stream().map(fields -> fields.get("key").toString()).toList();
    }

    private static Path tokenFile() {
        try {
            Path file = Files.writeString(Files.createTempFile("root-token", ""), TOKEN);
            file.toFile().deleteOnExit();
            return file;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
