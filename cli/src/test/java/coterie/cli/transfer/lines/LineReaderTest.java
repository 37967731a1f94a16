package coterie.cli.transfer.lines;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.records.ExportLine;
import coterie.cli.records.RecordFormat;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the options that say how to read a record's expiry and text. */
class LineReaderTest {

    private static final List<String> KEY = List.of("id");

    private final List<String> notes = new ArrayList<>();

    private ImportedLine read(String text, RecordFormat format) throws IOException {
        return new LineReader(
                        new ByteArrayInputStream(text.getBytes(UTF_8)), format, null, notes::add)
                .next();
    }

    private ImportedLine readExpiring(String json) throws IOException {
        return read(
                "{\"id\":1,\"until\":" + json.replace('\'', '"') + "}",
                new RecordFormat(KEY, "until", false));
    }

    private String readFromCqlsh(String cell) throws IOException {
        ImportedLine line =
                read("id,note\r\n1," + cell + "\r\n", new RecordFormat(KEY, null, true));
        return ExportLine.field(line.siblings().getFirst().bytes(), "note");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'2099-01-01T00:00:00Z'",
                "'2099-01-01t01:30:00+01:30'",
                "'2099-01-01 00:00:00.000+0000'",
                "'2099-01-01 01:30:00 +0130'",
                "'2098-12-31 19:00:00-05'",
                "4070908800",
                "'4070908800.0'",
                "4070908800000"
            })
    void anExpiryIsATimeWithAZoneOrAUnixTime(String json) throws IOException {
        ImportedLine line = readExpiring(json);

        assertThat(line.siblings().getFirst().expiry()).isEqualTo("2099-01-01T00:00:00.000Z");
        assertThat(line.isExported()).isFalse();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "0",
                "3600",
                "20990101",
                "209901010000",
                "true",
                "'2099-01-01'",
                "'2099-01-01T00:00:00'",
                "'01/02/2099'",
                "'2099-02-30T00:00:00Z'",
                "{'$date':4070908800000}"
            })
    void anAmbiguousExpiryIsRejected(String json) {
        assertThatThrownBy(() -> readExpiring(json))
                .hasMessageContainingAll(
                        "line 1 has ", "in the field 'until'", "a time with a zone");
    }

    @ParameterizedTest
    @ValueSource(strings = {"null", "''"})
    void anEmptyExpiryLeavesTheBucketsDefault(String json) throws IOException {
        assertThat(readExpiring(json).siblings().getFirst().expiry()).isEmpty();
    }

    @Test
    void aFieldNamedExpiresAtOnlyCausesAWarning() throws IOException {
        assertThat(
                        read("id,expiresAt\n1,2020-01-01T00:00:00Z", RecordFormat.keyedBy(KEY))
                                .hasExpired())
                .isFalse();
        assertThat(notes).singleElement().asString().contains("--expires-field");
    }

    @Test
    void theEscapesOfCqlshAreUndoneOnce() throws IOException {
        assertThat(readFromCqlsh("C:\\\\temp\\\\new\\\\")).isEqualTo("C:\\temp\\new\\");
        assertThat(readFromCqlsh("\"a, \"\"b\"\"\\r\\n\\t$1\"")).isEqualTo("a, \"b\"\r\n\t$1");
        assertThat(readFromCqlsh("\\x00\\xa01é\\u6f22\\U0001f600")).isEqualTo("\0\u00a01é漢😀");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "say \\\"hi\\\"",
                "\"a, \\\"b\\\"\"",
                "C:\\dir",
                "\\x1",
                "end\\",
                "\\U00110000"
            })
    void textThatCqlshWouldNotWriteWithThatOptionIsRejected(String cell) {
        assertThatThrownBy(() -> readFromCqlsh(cell))
                .hasMessageContainingAll("line 2 ", "ESCAPE = '\"'");
    }
}
