package coterie.cli.data;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.testkit.CliResult;
import coterie.cluster.api.Failure;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.http.ApiServer;
import coterie.http.FakeStrongKeys;
import coterie.ring.Key;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code coterie transaction}, run against a server whose outcomes the test chooses. */
class TransactionCommandTest {

    private static final String FILE =
            "{\"keys\":[\r\n{\"bucket\":\"b\",\"key\":\"ü\",\"json\":1}]}\r\n";
    private static final Key KEY = Key.of("b", "ü".getBytes(UTF_8));

    @TempDir private Path directory;

    private final FakeStrongKeys keys = new FakeStrongKeys();

    @AutoClose private final ApiServer api = new ApiServer(3, keys);

    private CliResult run(byte[] bytes) throws IOException {
        Path file = Files.write(directory.resolve("file"), bytes);
        return CliResult.run(
                "transaction", file.toString(), "--url", "http://127.0.0.1:" + api.port());
    }

    @Test
    void utf8AndUtf16FilesAreAcceptedAndEachRunGetsNewId() throws IOException {
        for (Charset charset : List.of(UTF_8, StandardCharsets.UTF_16LE)) {
            assertThat(run(("\uFEFF" + FILE).getBytes(charset)))
                    .isEqualTo(new CliResult(0, "c0ffee-0\n", ""));
            assertThat(keys.transactions().getLast().parts().getFirst().key()).isEqualTo(KEY);
        }
        assertThat(keys.transactions()).extracting(TransactionRequest::id).doesNotHaveDuplicates();
        assertThat(run(FILE.getBytes(StandardCharsets.ISO_8859_1)).status()).isEqualTo(2);
    }

    @Test
    void unknownOutcomeIsRetriedWithSameIdAndErrorIncludesThatId() throws IOException {
        keys.nextTransactionOutcomes.addAll(
                List.of(
                        new Failure.Contended(KEY),
                        Failure.Overloaded.OVERLOADED,
                        new Failure.Contended(KEY)));

        CliResult result = run(FILE.getBytes(UTF_8));

        String id = keys.transactions().getFirst().id();
        assertThat(keys.transactions())
                .extracting(TransactionRequest::id)
                .containsExactly(id, id, id);
        assertThat(result.status()).isOne();
        assertThat(result.err()).startsWith("contended: ").endsWith("--id " + id + "\n");
    }

    @Test
    void rejectedTransactionIsNotRetried() throws IOException {
        keys.nextTransactionOutcomes.add(
                new TransactionOutcome.Rejected(KEY, new StrongOutcome.ConditionFailed(null)));

        assertThat(run(FILE.getBytes(UTF_8)).err()).startsWith("precondition-failed: ");
        assertThat(keys.transactions()).hasSize(1);
    }
}
