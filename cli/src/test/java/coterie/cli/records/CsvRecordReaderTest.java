package coterie.cli.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.api.ProblemException;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator.SplittableGenerator;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Tests that no CSV row is lost or altered, whatever the preceding row contains. */
class CsvRecordReaderTest {

    private static InputStream file(String text) {
        return new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8));
    }

    private static List<String> rows(String text) throws IOException {
        RecordReader records =
                RecordReader.of(
                        new LookaheadReader(file(text)),
                        RecordFormat.keyedBy(List.of("id")),
                        _ -> {});
        List<String> rows = new ArrayList<>();
        for (RecordReader.InputRecord record = records.next();
                record != null;
                record = records.next()) {
            rows.add(record.line() + new String(record.json(), StandardCharsets.UTF_8));
        }
        return rows;
    }

    /** Random rows whose cells contain quotes, delimiters and line breaks. */
    private record Rows(List<String> cells, String lineEnd, boolean hasLastLineEnd) {

        static Rows from(SplittableGenerator random) {
            return new Rows(
                    Gen.lists(Gen.texts("a \",;\n\r漢", 0, 12), 0, 9).generate(random),
                    Gen.oneOf(List.of("\n", "\r\n", "\r")).generate(random),
                    random.nextBoolean());
        }

        String text() {
            String rows =
                    cells.stream()
                            .map(cell -> lineEnd + "1,\"" + cell.replace("\"", "\"\"") + "\"")
                            .collect(Collectors.joining());
            return "id,text" + rows + (hasLastLineEnd ? lineEnd : "");
        }
    }

    @Test
    void quotedCellsRoundTripExactly() {
        Property.forAll(
                1_000,
                Rows::from,
                rows -> {
                    List<String> cells = new ArrayList<>();
                    for (String row : rows(rows.text())) {
                        String json = row.substring(row.indexOf('{'));
                        cells.add(ExportLine.field(json.getBytes(StandardCharsets.UTF_8), "text"));
                    }
                    assertThat(cells).isEqualTo(rows.cells());
                });
    }

    @Test
    void allRowsAreReadDespiteMultiLineAndLongCells() throws IOException {
        String longCell = "x".repeat(100_000);
        assertThat(rows("id,b\n1,\"two\nlines\"\n2,b\n3,\"c\""))
                .containsExactly(
                        "2{\"id\":\"1\",\"b\":\"two\\nlines\"}",
                        "4{\"id\":\"2\",\"b\":\"b\"}",
                        "5{\"id\":\"3\",\"b\":\"c\"}");
        assertThat(rows("id,b\n1,\"" + longCell + "\n\"\n2,b\n3,"))
                .hasSize(3)
                .last()
                .isEqualTo("5{\"id\":\"3\",\"b\":\"\"}");
        assertThat(rows("id,b\n1,2\" of rain"))
                .containsExactly("2{\"id\":\"1\",\"b\":\"2\\\" of rain\"}");
    }

    @Test
    void unclosedQuoteIsReportedAtItsOpeningPosition() throws IOException {
        String text = "id,b,c\n1,\"x\ny\",\"open\n2,b,c\n3,d,e\n";
        assertThatThrownBy(() -> rows(text))
                .isInstanceOf(ProblemException.class)
                .hasMessage("bad-line: the quote in line 3, column 4 is never closed");
        assertThatThrownBy(() -> rows("id,b\n1,\"x\"y\n"))
                .hasMessage("bad-line: line 2 continues after a closing quote (line 2, column 6)");

        RecordReader records =
                RecordReader.of(
                        new LookaheadReader(file(text)),
                        RecordFormat.keyedBy(List.of("id")),
                        _ -> {});
        assertThatThrownBy(records::next).isInstanceOf(ProblemException.class);
        assertThat(records.skipInvalidRecord()).isEqualTo(3);
        RecordReader.InputRecord record = records.next();
        assertThat(record).isNotNull();
        assertThat(record.line()).isEqualTo(4);
    }

    @Test
    void fileWithOnlyFormFeedIsRejectedForMissingHeader() {
        assertThatThrownBy(() -> rows("\f")).hasMessageContaining("neither JSON nor a CSV header");
    }

    @Test
    void paddingIsStrippedOnlyIfTheHeaderHasSome() throws IOException {
        for (String header : List.of("b, id", "b ,id", "\"b\", \"id\"", "b,id\u00A0")) {
            assertThat(rows(header + "\n \" x, y\"\t, 1\u00A0\n  ,2"))
                    .containsExactly(
                            "2{\"b\":\" x, y\",\"id\":\"1\"}", "3{\"b\":\"\",\"id\":\"2\"}");
        }
        assertThat(rows("b \tid\n\t\"1\"")).containsExactly("2{\"b\":\"\",\"id\":\"1\"}");
        assertThat(rows("b,id\n x ,1")).containsExactly("2{\"b\":\" x \",\"id\":\"1\"}");
    }

    @Test
    void theHeaderIsTheFirstRowWithTheKeyColumnInAnyCase() throws IOException {
        for (String title :
                List.of("Report", "Report, by id", "\"Best\" rows", "\"Open", "Report;;", " x ")) {
            assertThat(rows(title + "\n;\nID;b\n1; 2\n"))
                    .as(title)
                    .containsExactly("4{\"ID\":\"1\",\"b\":\" 2\"}");
        }
        assertThat(rows("title\n".repeat(100) + "id\n1")).hasSize(1);
        assertThatThrownBy(() -> rows("title\n".repeat(101) + "id\n1"))
                .hasMessageContaining("neither JSON nor a CSV header");
        assertThatThrownBy(() -> rows("Report\ncode,name\n1,x\n"))
                .hasMessageContainingAll("line 2 is neither", "'code, name'");
    }

    @Test
    void aColumnInExactCaseIsPreferredAndOthersMustBeUnambiguous() throws IOException {
        RecordReader records =
                RecordReader.of(
                        new LookaheadReader(file("ID,id\n")),
                        RecordFormat.keyedBy(List.of("id")),
                        _ -> {});

        assertThat(records.fieldName("id")).isEqualTo("id");
        assertThatThrownBy(() -> rows("ID,Id\n")).hasMessageContaining("'ID' and 'Id'");
    }

    @Test
    void aDataRowThatHappensToContainTheKeyNameIsNoHeader() throws IOException {
        String countries = "code,name\nHU,Hungary\nID,Indonesia\nIE,Ireland\n";

        assertThatThrownBy(() -> rows(countries))
                .hasMessageContainingAll("'code, name'", "line 3 looks like data", "exact case");
        assertThat(rows(countries.replace("ID", "id"))).hasSize(1);
    }
}
