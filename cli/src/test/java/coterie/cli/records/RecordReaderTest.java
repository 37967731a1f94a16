package coterie.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.ProblemException;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.stream.Collectors;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests reading records from files in all supported layouts and encodings. */
class RecordReaderTest {

    private static final String BOM = "\uFEFF";

    /** The layout of JSON objects in a file. */
    private enum Layout {
        LINES("", "\n", "", false),
        BLANK_LINES("\n \n", "\n\t\n\n", " \n ", false),
        ONE_LINE("", " ", "", false),
        JOINED_FILES(BOM, "\n" + BOM, "\n", false),
        PRETTY("", "\n", "\n", true),
        ARRAY("[", ",", "]", false),
        PRETTY_ARRAY("[\n  ", ",\n  ", "\n]\n", true);

        private final String before;
        private final String between;
        private final String after;
        private final boolean isPretty;

        Layout(String before, String between, String after, boolean isPretty) {
            this.before = before;
            this.between = between;
            this.after = after;
            this.isPretty = isPretty;
        }

        String of(List<String> objects) {
            return objects.stream()
                    .map(object -> isPretty ? pretty(object) : object)
                    .collect(Collectors.joining(between, before, after));
        }

        private static String pretty(String object) {
            return object.replace("{\"", "{\n    \"")
                    .replace("\":", "\" : ")
                    .replace(",\"", ",\n    \"")
                    .replace("}", "\n  }");
        }
    }

    private record GeneratedFile(
            List<String> objects, String text, Charset charset, int gzipMembers) {

        static GeneratedFile from(SplittableGenerator random) {
            List<String> objects =
                    Gen.lists(
                                    Gen.texts("ab ü€漢", 0, 9)
                                            .map(text ->
                                                    "{\"id\":\"%s😀\",\"n\":1.10}".formatted(text)),
                                    0,
                                    9)
                            .generate(random);
            String lineEnd = Gen.oneOf(List.of("\n", "\r\n", "\r")).generate(random);
            String text = Gen.oneOf(List.of(Layout.values())).generate(random).of(objects);
            return new GeneratedFile(
                    objects,
                    (random.nextBoolean() ? BOM : "") + text.replace("\n", lineEnd),
                    Gen.oneOf(
                                    List.of(
                                            StandardCharsets.UTF_8,
                                            StandardCharsets.UTF_16LE,
                                            StandardCharsets.UTF_16BE))
                            .generate(random),
                    random.nextInt(3));
        }

        InputStream file() throws IOException {
            byte[] bytes = text.getBytes(charset);
            ByteArrayOutputStream compressed = new ByteArrayOutputStream();
            int half = bytes.length / 2;
            if (gzipMembers == 0) {
                return slowStream(bytes);
            }
            gzip(bytes, 0, gzipMembers == 1 ? bytes.length : half, compressed);
            if (gzipMembers == 2) {
                gzip(bytes, half, bytes.length - half, compressed);
            }
            return slowStream(compressed.toByteArray());
        }

        private static void gzip(byte[] bytes, int from, int length, OutputStream out)
                throws IOException {
            GZIPOutputStream gzip = new GZIPOutputStream(out);
            gzip.write(bytes, from, length);
            gzip.finish();
        }
    }

    /** Simulates a pipe: short reads, and {@code available()} is always 0. */
    private static InputStream slowStream(byte[] bytes) {
        return new ByteArrayInputStream(bytes) {
            @Override
            public synchronized int read(byte[] into, int offset, int length) {
                return super.read(into, offset, Math.min(length, 7));
            }

            @Override
            public synchronized int available() {
                return 0;
            }
        };
    }

    private static List<RecordReader.InputRecord> readAll(
            InputStream file, @Nullable String keyField) throws IOException {
        RecordReader records =
                RecordReader.of(
                        new LookaheadReader(file),
                        RecordFormat.keyedBy(keyField == null ? List.of() : List.of(keyField)),
                        _ -> {});
        List<RecordReader.InputRecord> result = new ArrayList<>();
        for (RecordReader.InputRecord record = records.next();
                record != null;
                record = records.next()) {
            result.add(record);
        }
        return result;
    }

    private static List<String> texts(InputStream file, @Nullable String keyField)
            throws IOException {
        return readAll(file, keyField).stream()
                .map(record -> new String(ExportLine.minify(record.json()), StandardCharsets.UTF_8))
                .toList();
    }

    private static InputStream file(String text) {
        return slowStream(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void sameObjectsAreReadFromEveryLayoutEncodingAndCompression() {
        Property.forAll(
                2_000,
                GeneratedFile::from,
                generated ->
                        assertThat(texts(generated.file(), null)).isEqualTo(generated.objects()));
    }

    @Test
    void csvRowsBecomeObjectsOfStringsWithAnyDelimiter() throws IOException {
        List<String> expected =
                List.of(
                        "{\"id\":\"007\",\"name\":\"Zürich, 😀\",\"n\":\"1.10\"}",
                        "{\"id\":\"8\",\"name\":\"two\\nlines\",\"n\":\"\"}");
        for (String separator : new String[] {",", ";", "\t", "|"}) {
            for (String lineEnd : new String[] {"\n", "\r\n", "\r"}) {
                String text =
                        "id,name,n\n007,\"Zürich§ 😀\",1.10\n\n,,\n8,\"two\nlines\",\n"
                                .replace(",", separator)
                                .replace('§', ',')
                                .replace("\n", lineEnd);
                List<String> read =
                        texts(file(text), "id").stream()
                                .map(row -> row.replace("\\r\\n", "\\n").replace("\\r", "\\n"))
                                .toList();
                assertThat(read).as(text).isEqualTo(expected);
            }
        }
        assertThat(texts(file("sep=|\nid|a,b\n1|x\n"), "id"))
                .containsExactly("{\"id\":\"1\",\"a,b\":\"x\"}");
        assertThat(texts(file(BOM + "\n,id,,\n0,1\n,2,,\n"), "id"))
                .containsExactly("{\"\":\"0\",\"id\":\"1\"}", "{\"id\":\"2\"}");
        assertThatThrownBy(() -> texts(file("id,,\n1,,x\n"), "id"))
                .hasMessage("bad-line: line 2 has 'x' in column 3, which has no name");
        assertThatThrownBy(() -> texts(file("name\nx\n"), "id"))
                .hasMessageContaining("line 1 is neither JSON nor a CSV header");
    }

    @Test
    void envelopeMayExceedMaximumRecordSize() throws IOException {
        String item = "{\"Items\":[\"" + "é".repeat(100) + "\"]}";
        String text =
                "{\"a\":{},\"Items\":[" + (item + ",").repeat(999) + item + "],\"b\":1,\"c\":null}";
        List<String> fields = new ArrayList<>();
        RecordReader records =
                new JsonRecordReader(
                        new LookaheadReader(file(text), 1_000),
                        new JsonRecordReader.Envelope("Items", "items", fields::addAll));
        for (int i = 0; i < 1_000; i++) {
            assertThat(records.next().json()).asString(StandardCharsets.UTF_8).isEqualTo(item);
        }
        assertThat(records.next()).isNull();
        assertThat(fields).containsExactly("a", "b");
    }

    @Test
    void recordsReportTheirStartingLine() throws IOException {
        String objects = "{}\r\n\r\n{\r\n}{}\r{}";
        assertThat(
                        readAll(file(objects), null).stream()
                                .map(RecordReader.InputRecord::line)
                                .toList())
                .containsExactly(1L, 3L, 4L, 5L);
        String rows = "id,b\n1,2\n\n3,\"4\n\n5\"\n6,7\n";
        assertThat(readAll(file(rows), "id").stream().map(RecordReader.InputRecord::line).toList())
                .containsExactly(2L, 4L, 7L);
    }

    @Test
    void unsupportedEncodingIsReportedWithPosition() {
        String line = "{\"name\":\"plain\"}\n";
        String german = line + "{\"name\":\"Zürich grüßt Köln und Düsseldorf für schöne Tage\"}\n";
        String russian =
                line + "{\"name\":\"Москва столица России, а это обычный русский текст\"}\n";
        assertRejected(
                german.getBytes(Charset.forName("windows-1252")), "2, column 11", "WINDOWS-1252");
        assertRejected(
                russian.getBytes(Charset.forName("windows-1251")), "2, column 10", "WINDOWS-1251");
        assertRejected(
                "{\"a\":\"Zürich\"}".getBytes(StandardCharsets.ISO_8859_1),
                "1, column 8",
                "WINDOWS-1252");
        String nul = line + "{\"a\":\"\u0000\"}";
        assertRejected(nul.getBytes(StandardCharsets.UTF_8), "2, column 7", "NUL");
        assertRejected(new byte[] {'P', 'K', 3, 4, 20, 0}, "not text", "ZIP");
    }

    private static void assertRejected(byte[] file, String... messages) {
        assertThatThrownBy(() -> readAll(slowStream(file), null))
                .isInstanceOf(CharConversionException.class)
                .message()
                .contains(messages);
    }

    @Test
    void corruptRecordsAreReportedAndSkipped() throws IOException {
        String text =
                """
                [
                  {"id": 1},
                  {"id": 2, "in": {
                    "broken": ]
                  },
                  {"id": 3} garbage,
                  {"id": 4},
                  no object,
                  {"id": 5}\
                """;
        RecordReader records = RecordReader.ofJson(new LookaheadReader(file(text)));
        List<String> events = new ArrayList<>();
        boolean hasMore = true;
        while (hasMore) {
            try {
                RecordReader.InputRecord record = records.next();
                hasMore = record != null;
                events.add(
                        record == null ? "end" : new String(record.json(), StandardCharsets.UTF_8));
            } catch (ProblemException e) {
                events.add(
                        String.valueOf(e.getMessage()).replaceAll(":.*\\(", " (")
                                + " to "
                                + records.skipInvalidRecord());
            }
        }
        assertThat(events)
                .containsExactly(
                        "{\"id\": 1}",
                        "bad-line (line 4, column 15) to 5",
                        "bad-line (line 6, column 13) to 6",
                        "{\"id\": 4}",
                        "bad-line (line 8, column 3) to 8",
                        "{\"id\": 5}",
                        "bad-line (line 1, column 1) to 9",
                        "end");
    }

    @Test
    void oversizedRecordIsReportedAndSkipped() throws IOException {
        int maxBytes = 100_000;
        String tooLong = "x".repeat(3 * maxBytes);
        String fits = "x".repeat(maxBytes - 20);
        String objects =
                "{\"a\":1}\n{\"a\":\"%s\"}\n{\"a\":\"%s\"}\n{\"a\":2}".formatted(tooLong, fits);
        String rows = "a\n1\n\"%s\"\n%s\n2".formatted(tooLong, fits);
        for (String text : List.of(objects, rows)) {
            RecordReader records =
                    RecordReader.of(
                            new LookaheadReader(file(text), maxBytes),
                            RecordFormat.keyedBy(List.of("a")),
                            _ -> {});
            assertThat(records.next()).isNotNull();
            long line = text.equals(rows) ? 3 : 2;
            assertThatThrownBy(records::next)
                    .isInstanceOf(ProblemException.class)
                    .hasMessageContaining(
                            "line " + line + " begins a record of more than 100000 bytes");
            assertThat(records.skipInvalidRecord()).isEqualTo(line);
            assertThat(records.next()).isNotNull();
            assertThat(records.next()).isNotNull();
            assertThat(records.next()).isNull();
        }
    }
}
