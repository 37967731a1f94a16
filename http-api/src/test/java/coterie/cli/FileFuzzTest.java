package coterie.cli;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.config.Identity;
import coterie.config.InvalidSettingException;
import coterie.config.SettingSources;
import coterie.config.Settings;
import coterie.ring.property.Fuzz;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Whatever an operator's file holds is taken, or refused in words. */
class FileFuzzTest {

    private static void fuzzImport(@Nullable String keyField, String... sound) {
        Fuzz.texts(
                Stream.of(sound).map(text -> text.replace("'", "\"")).toList(),
                text -> {
                    Records records =
                            Records.of(
                                    new FileText(
                                            new ByteArrayInputStream(text.getBytes(ISO_8859_1))),
                                    keyField);
                    for (Records.Found found = records.next();
                            found != null;
                            found = records.next()) {
                        ImportedLine.read(found.json(), found.line(), keyField);
                    }
                },
                ProblemException.class,
                IOException.class);
    }

    @Test
    void importsAreReadOrRefused() {
        fuzzImport("id", "id,name\r\n1,'a,''b'\r\n2,c\r\n", "id;n\n1;2\n");
        fuzzImport("a.b", "[{'a':{'b':1}},\n {'a':{'b':'\\u00fc'}}]", "{'a.b':true}\n");
        fuzzImport(
                null,
                "{'key':'%41','siblings':[{'json':[1]},{'base64':'AA=='}, "
                        + "{'contentType':'text/plain','text':'x'},{'deleted':true}]}\n");
    }

    @Test
    void settingsAreReadOrRefused(@TempDir Path folder) throws IOException {
        String sound =
                "id: n1\ndata: d\ncluster: {n1: '[::1]:9'}\npartitions: 8\nhints:\n  max-age: 1h\n  "
                        + "max-bytes: 2MiB\n  enabled: no\n";
        Path path = folder.resolve("node.yaml");
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
            Fuzz.texts(
                    List.of(sound),
                    text -> {
                        file.seek(0);
                        file.writeBytes(text);
                        file.setLength(text.length());
                        SettingSources sources = new SettingSources().file(path);
                        Settings.from(sources);
                        Identity.from(sources);
                    },
                    InvalidSettingException.class);
        }
    }
}
