package coterie.cli.transfer;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ProblemException;
import coterie.cli.records.ConcatenatedGzipInputStream;
import coterie.cli.records.RecordFormat;
import coterie.cli.transfer.lines.ImportedLine;
import coterie.cli.transfer.lines.LineReader;
import coterie.config.InvalidSettingException;
import coterie.config.NodeIdentity;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.property.Fuzz;
import java.io.BufferedInputStream;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that any input file is either accepted or rejected with a proper error message. */
@Tag("fuzzing")
class FileFuzzTest {

    private static void fuzzImport(List<String> keyFields, String... valid) {
        Fuzz.texts(
                Stream.of(valid).map(text -> text.replace("'", "\"")).toList(),
                text -> {
                    LineReader lines =
                            new LineReader(
                                    new ByteArrayInputStream(text.getBytes(ISO_8859_1)),
                                    RecordFormat.keyedBy(keyFields),
                                    null,
                                    _ -> {});
                    for (ImportedLine line = lines.next(); line != null; line = lines.next()) {
                        assertThat(line.siblings()).isNotEmpty();
                    }
                },
                ProblemException.class,
                IOException.class);
    }

    @Test
    void importsAreReadOrRejected() {
        fuzzImport(List.of("id", "n"), "'A title\n\nsep=;\nID;n\na/b;\n");
        fuzzImport(List.of("id"), "id,name\r\n1,'a,''b'\r\n2,c\r\n", "id;n\n1;2\n");
        fuzzImport(List.of("a.b"), "[{'a':{'b':1}},\n {'a':{'b':'\\u00fc'}}]", "{'a.b':true}\n");
        fuzzImport(
                List.of(),
                "{'key':'%41','siblings':[{'json':[1]},{'base64':'AA=='}, "
                        + "{'contentType':'text/plain','text':'x'},{'deleted':true}]}\n");
    }

    @Test
    void settingsAreReadOrRejected(@TempDir Path directory) throws IOException {
        String valid =
                "id: n1\ndata: d\ncluster: {n1: '[::1]:9'}\npartitions: 8\nhints:\n  max-age: 1h\n  "
                        + "max-bytes: 2MiB\n  enabled: no\n";
        Path path = directory.resolve("node.yaml");
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            Fuzz.texts(
                    List.of(valid),
                    text -> {
                        file.seek(0);
                        file.writeBytes(text);
                        file.setLength(text.length());
                        SettingSources sources = new SettingSources().file(path);
                        Settings.from(sources);
                        NodeIdentity.from(sources);
                    },
                    InvalidSettingException.class);
        }
    }

    @Test
    void gzipFilesAreReadOrRejected() throws IOException {
        ByteArrayOutputStream members = new ByteArrayOutputStream();
        for (String text : List.of("id\n", "1\n".repeat(50))) {
            try (OutputStream member = new GZIPOutputStream(members)) {
                member.write(text.getBytes(ISO_8859_1));
            }
        }
        Fuzz.bytes(
                _ -> members.toByteArray(),
                bytes -> {
                    try (var gzip =
                            new ConcatenatedGzipInputStream(
                                    new BufferedInputStream(new ByteArrayInputStream(bytes)))) {
                        gzip.transferTo(OutputStream.nullOutputStream());
                    }
                },
                CharConversionException.class);
    }

    @Test
    void exportIndexIsReadOrRejected() {
        String valid =
                "{'cluster':'c','properties':{'b':{'n':2}},'parts':[{'bucket':'b','strong':true}],"
                        + "'lengths':[7],'after':null,'bytes':0}";
        Fuzz.bytes(
                _ -> valid.replace("'", "\"").getBytes(ISO_8859_1),
                bytes -> {
                    ExportIndex export = ExportIndex.read(bytes, Path.of("index"));
                    assertThat(export.finishedPartCount()).isBetween(0, export.parts().size());
                    export.parts().forEach(part -> assertThat(part.bucket()).isNotNull());
                },
                ProblemException.class);
    }
}
