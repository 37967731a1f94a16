package coterie.cli.setup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import coterie.cli.testkit.CliResult;
import coterie.config.Configuration;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SetupCommandTest {

    @TempDir Path dir;

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    --standby              | at least one node
                    n1=a n2                | is not one ID=HOST[/ZONE]
                    n1=a/x,n2=b            | is not one ID=HOST[/ZONE]
                    N1=a                   | node id 'N1' is not 1 to 32
                    n1=a/                  | 1 to 64 printable
                    n1=..                  | not the DNS name or IP address
                    n1=0.0.0.0             | not the DNS name or IP address
                    n1=127.1               | not the DNS name or IP address
                    n1=127.0.0.1:9101      | without a port
                    n1=operator            | is reserved
                    n1=a n1=b              | the id n1 is given twice
                    n1=a n2=A              | the host a is given twice
                    n1=a --http-port=65536 | is 65536, not 1 to 65535
                    n1=a --http-port=9101  | are both 9101
                    n1=a --region=east     | add east with --join
                    n1=a --standby         | requires --join
                    n1=a --join=b          | has the hosts []
                    n1=a n2=b --replace=n3 | one new node
                    n1=a --renew           | takes only DIR
                    """)
    void badInputCreatesNothing(String arguments, String error) {
        CliResult result = setup(arguments);

        assertThat(result.err()).contains(error);
        assertThat(result.status()).isEqualTo(2);
        assertThat(dir).isEmptyDirectory();
    }

    @Test
    void aFailedWriteLeavesOnlyWhatExisted() throws IOException {
        Path existing = Files.writeString(dir.resolve("z"), "old");
        var files = new TreeMap<>(Map.of(dir.resolve("a/b/c"), "new", existing, "new"));

        assertThatIOException().isThrownBy(() -> NewFiles.write(files));

        assertThat(dir.resolve("a")).doesNotExist();
        assertThat(existing).hasContent("old");
    }

    @Test
    @Tag("ci")
    void laterCommandsOnlyAddPrivateFiles() throws IOException {
        setup("n1=localhost --peer-port=7000").assertSuccess();
        Path first = dir.resolve("c/localhost");
        Files.writeString(
                first.resolve("coterie.yaml"), "hints: {max-age: 1h}", StandardOpenOption.APPEND);
        Map<Path, String> before = contents();

        assertThat(setup("n2=b").err()).contains("already contains a cluster");
        assertThat(setup("n1=b --join=localhost").err()).contains("id or host of " + first);
        assertThat(setup("n2=localhost --join=localhost").err()).contains("id or host of " + first);
        assertThat(setup("n2=b --join=localhost --region=?").err()).contains("1 to 64");
        assertThat(setup("--renew").err()).contains("first delete");
        assertThat(contents()).isEqualTo(before);

        Path added = dir.resolve("c/::1");
        setup("null=[::1]/it's#1 --join=localhost --config-dir=" + added).assertSuccess();
        Files.delete(added.resolve("node.pem"));
        setup("--renew").assertSuccess();

        var node = Configuration.from(new SettingSources().file(added.resolve("coterie.yaml")));
        assertThat(node.identity().peer()).hasToString("[::1]:7000");
        assertThat(node.identity().zone()).isEqualTo("it's#1");
        assertThat(node.settings().hints().maxAge()).hasHours(1);
        assertThat(node.settings().defersUpgradeFinalization()).isTrue();
        assertThat(contents()).containsAllEntriesOf(before);
        String caKey = Files.readString(dir.resolve("c/operator/ca.key")).split("KEY-----", -1)[1];
        assertThat(contents().values()).filteredOn(text -> text.contains(caKey)).hasSize(1);
        for (Path path : contents().keySet()) {
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                    .endsWith("------");
        }
    }

    @Test
    @Tag("ci")
    void anExpiringCaNamesTheWayOut() throws IOException {
        setup("n1=a").assertSuccess();
        Files.writeString(
                dir.resolve("c/operator/ca.key"), CertificateAuthority.create(2).privatePem());
        Files.delete(dir.resolve("c/a/node.pem"));

        assertThat(setup("--renew").err())
                .contains("the CA is valid only until", "to change the CA");
    }

    private CliResult setup(String arguments) {
        return CliResult.run(("setup " + dir.resolve("c") + " " + arguments).split(" ", -1));
    }

    private Map<Path, String> contents() throws IOException {
        Map<Path, String> contents = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(dir.resolve("c"))) {
            for (Path path : paths.toList()) {
                contents.put(path, Files.isDirectory(path) ? "" : Files.readString(path));
            }
        }
        return contents;
    }
}
