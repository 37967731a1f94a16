package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how an import reads keys and other fields, and what it does if keys repeat. */
class ImportKeysTest {

    private static final String VISITS =
            """
            user,day,text
            bob,mon,one
            ann,mon,two
            bob,tue,three
            ann,tue,four
            cy,mon,five
            """;

    @TempDir private static Path directory;
    private static EmbeddedCluster cluster;

    enum Source {
        FILE,
        STDIN
    }

    @BeforeAll
    static void startCluster() throws Exception {
        cluster = new EmbeddedCluster(directory.resolve("cluster"), 1, new SettingSources());
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    private static CliResult load(Source source, String bucket, String text, String... options)
            throws IOException {
        Object file =
                source == Source.FILE ? Files.writeString(directory.resolve(bucket), text) : "-";
        InputStream before = System.in;
        System.setIn(new ByteArrayInputStream(text.getBytes(UTF_8)));
        try {
            return cluster.run(
                    0,
                    Stream.concat(Stream.of("import", bucket, file), Stream.of(options)).toArray());
        } finally {
            System.setIn(before);
        }
    }

    private static String keys(String bucket) {
        return cluster.run(0, "keys", bucket).assertSuccess();
    }

    private static String get(String bucket, String key) {
        return cluster.run(0, "get", bucket, key).assertSuccess();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--strong", "--w=1"})
    void aRecordExpiresAtTheTimeInItsField(String option) throws IOException {
        String bucket = "invites" + option.length();
        String text = "id,Until\nold,2020-01-01T00:00:00Z\nnew,4070908800\nnever,\n";
        load(Source.FILE, bucket, text, "--key-field=id", option).assertSuccess();

        for (String summary : List.of("1 stored, 1 unchanged", "0 stored, 2 unchanged")) {
            assertThat(
                            load(
                                            Source.FILE,
                                            bucket,
                                            text,
                                            "--key-field=id",
                                            "--expires-field=until",
                                            option)
                                    .err())
                    .isEqualTo("imported 2: " + summary + ", 1 expired\n");
        }
        assertThat(cluster.run(0, "export", bucket).assertSuccess())
                .doesNotContain("\"old\"")
                .containsOnlyOnce("expiresAt")
                .contains("\"expiresAt\":\"2099-01-01T00:00:00.000Z\"");
    }

    @Test
    void aMisspelledExpiryFieldFailsBeforeAnythingIsWritten() throws IOException {
        CliResult result =
                load(
                        Source.STDIN,
                        "misspelled",
                        "{\"id\":1,\"until\":null}",
                        "--key-field=id",
                        "--expires-field=untill");

        assertThat(result.status()).isOne();
        assertThat(result.err()).contains("no record has the field 'untill'");
        assertThat(keys("misspelled")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"--cqlsh", "--expires-field=until"})
    void anOptionForRecordsIsRejectedForAnExport(String option) throws IOException {
        assertThat(load(Source.FILE, "export", "", option).err()).contains("requires --key-field");
    }

    @Test
    void keysAndValuesFromCqlshAreUnescaped() throws IOException {
        load(
                        Source.FILE,
                        "notes",
                        "id,note\r\nC:\\\\new,two\\nlines\r\n",
                        "--key-field=id",
                        "--cqlsh")
                .assertSuccess();

        assertThat(get("notes", "C:\\new"))
                .isEqualTo("{\"id\":\"C:\\\\new\",\"note\":\"two\\nlines\"}");
    }

    @ParameterizedTest
    @EnumSource
    void aKeyWithDifferentValuesFailsBeforeAnythingIsWritten(Source source) throws IOException {
        CliResult result = load(source, "twice" + source, VISITS, "--key-field=user");

        assertThat(result.status()).isOne();
        assertThat(result.err())
                .startsWith("duplicate-key: lines 2 and 4 have the key 'bob' with different values")
                .contains("2 records", "nothing was imported", "--key-field", "--last-wins");
        assertThat(keys("twice" + source)).isEmpty();
    }

    @Test
    void aResumedImportAlsoChecksTheRecordsThatAreStored() throws IOException {
        load(Source.FILE, "resumed", "id,v\na,1\n", "--key-field=id").assertSuccess();

        assertThat(load(Source.FILE, "resumed", "id,v\na,1\nb,1\na,2\n", "--key-field=id").err())
                .contains("lines 2 and 4");
        assertThat(get("resumed", "a")).contains("1");
    }

    @Test
    void identicalRecordsMayRepeat() throws IOException {
        assertThat(load(Source.FILE, "same", "id,v\na,1\nb,1\na,1\n", "--key-field=id").err())
                .isEqualTo("imported 3: 2 stored, 1 unchanged\n");
    }

    @Test
    void withContinueTheRecordsThatDifferFromTheFirstAreRejected() throws IOException {
        String rows = "id,v\na,1\n,no key\n\"x\"y\na,2\na,1\nb,1\n";

        CliResult result = load(Source.FILE, "listed", rows, "--key-field=id", "--continue");

        assertThat(result.status()).isOne();
        assertThat(result.err())
                .contains("refused duplicate-key: lines 2 and 5 have the key 'a'")
                .endsWith("imported 3: 2 stored, 1 unchanged, 3 refused\n");
        assertThat(get("listed", "a")).contains("1");
    }

    @Test
    void withLastWinsOnlyTheLastRecordOfAKeyIsWritten() throws IOException {
        String objects = "[{\"id\":1,\"v\":1},{\"id\":2},{\"id\":1,\"v\":2},{\"id\":1,\"v\":3}]";
        String[] options = {"--key-field=id", "--last-wins"};

        assertThat(load(Source.FILE, "last", objects, options).err())
                .isEqualTo("imported 2: 2 stored, 0 unchanged, 2 superseded\n");
        assertThat(load(Source.FILE, "last", objects, options).err())
                .isEqualTo("imported 2: 0 stored, 2 unchanged, 2 superseded\n");
        assertThat(get("last", "1")).isEqualTo("{\"id\":1,\"v\":3}");
    }

    @ParameterizedTest
    @EnumSource
    void theLastRecordAlsoWinsWhenOnlyMissingKeysAreAdded(Source source) throws IOException {
        load(source, "add" + source, VISITS, "--key-field=user", "--last-wins", "--only-missing")
                .assertSuccess();

        assertThat(get("add" + source, "ann")).contains("four");
    }

    @Test
    void aLastWriteWinsBucketNeverGetsASupersededRecord() throws IOException {
        byte[] properties = "{\"conflict\":\"last-write-wins\"}".getBytes(UTF_8);
        cluster.api(0).request("PUT", "/v1/buckets/latest", Map.of(), properties).requireSuccess();

        assertThat(load(Source.STDIN, "latest", VISITS, "--key-field=user", "--last-wins").err())
                .isEqualTo("imported 3: 3 stored, 0 unchanged, 2 superseded\n");
    }

    @Test
    void longInputIsCopiedToTheWorkDirectoryUnlessTheLastRecordWins() throws IOException {
        String rows = "id,v\na,1\n" + (" ".repeat(1_023) + "\n").repeat(1_100) + "a,2\n";
        Path work = directory.resolve("work");
        String option = "--work=" + work;

        assertThat(load(Source.STDIN, "long", rows, "--key-field=id", option).err())
                .contains("cannot write a temporary file in " + work, "--work");
        load(Source.STDIN, "long", rows, "--key-field=id", option, "--last-wins").assertSuccess();
        assertThat(get("long", "a")).contains("2");

        Files.createDirectory(work);
        assertThat(load(Source.STDIN, "long", rows, "--key-field=id", option).err())
                .contains("lines 2 and 1103");
        assertThat(work).isEmptyDirectory();
    }

    @Test
    void anExportMayRepeatAKeyInTheOtherKeySpaceOrWithTheSameSiblings() throws IOException {
        String export =
                """
                {"key":"k","context":"a","siblings":[{"json":1},{"json":2}]}
                {"key":"k","context":"b","siblings":[{"json":2},{"json":1}]}
                {"key":"k","version":"1","siblings":[{"json":3}]}
                """;
        assertThat(load(Source.FILE, "export", export).err())
                .isEqualTo("imported 3: 2 stored, 1 unchanged\n");

        String other = "{\"key\":\"k\",\"siblings\":[{\"json\":1}]}\n";
        assertThat(load(Source.FILE, "export", export + other).err())
                .contains("lines 1 and 4")
                .doesNotContain("--key-field");
        assertThat(load(Source.FILE, "export", export, "--strong").err()).contains("lines 1 and 3");
    }

    @Test
    void severalFieldsFormTheKeysOfCollections() throws IOException {
        CliResult result =
                load(
                        Source.FILE,
                        "visits@",
                        "Visits in May\n\n" + VISITS.replace("user", "User"),
                        "--key-field=user",
                        "--key-field=DAY");

        assertThat(result.err())
                .isEqualTo(
                        """
                        skipped line 1 before the header in line 3: 'Visits in May'
                        imported 5: 5 stored, 0 unchanged
                        """);
        assertThat(keys("visits@")).isEqualTo("ann/mon\nann/tue\nbob/mon\nbob/tue\ncy/mon\n");
        assertThat(get("visits@", "cy/mon"))
                .isEqualTo("{\"User\":\"cy\",\"day\":\"mon\",\"text\":\"five\"}");
    }

    @Test
    void differentFieldsNeverFormTheSameKey() throws IOException {
        String rows = "a,b\nx/y,z\nx,y/z\nx%2Fy,z\nx,\n,x\nshort\n";

        CliResult result =
                load(Source.FILE, "parts@", rows, "--key-field=a", "--key-field=b", "--continue");

        assertThat(result.err())
                .containsOnlyOnce("warning")
                .contains("line 2 has the key 'x%2Fy/z'")
                .contains("line 6 has no field 'a'", "line 7 has no field 'b'");
        // A listing encodes each % once more.
        assertThat(keys("parts@")).isEqualTo("x%25252Fy/z\nx%252Fy/z\nx/\nx/y/z\n");
    }
}
