package coterie.cli.data;

import coterie.cli.api.ApiClient;
import coterie.cli.api.ProblemException;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import coterie.cli.records.BatchClient;
import coterie.cli.records.JsonRecordReader;
import coterie.cli.records.LookaheadReader;
import coterie.cli.records.RecordReader;
import coterie.http.keys.BatchRoute;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "batch",
        description = {
            "Runs many reads, writes and deletes of ordinary keys.",
            "FILE has up to 1000 requests in JSON: one per line, in an array, or as {\"requests\":[...]}."
                    + " The command prints one result per line, and exits"
                    + " with 1 if a request failed. A missing key is not a failure."
        },
        footer = "coterie batch requests.jsonl",
        mixinStandardHelpOptions = true)
public final class BatchCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Quorums quorums = new ClientOptions.Quorums();

    @Parameters(
            index = "0",
            paramLabel = "FILE",
            description = "the requests; - reads them from standard input")
    private String file = "";

    @Override
    public Integer call() {
        ApiClient api = client.client().withTimeout(ApiClient.LONGEST_TIMEOUT);
        byte[] body = RequestFile.read(file, BatchRoute.MAX_BYTES, BatchCommand::toJsonLines);
        long results = 0;
        long failed = 0;
        try (StandardOutput out = new StandardOutput();
                BufferedReader lines =
                        new BufferedReader(
                                new InputStreamReader(
                                        BatchClient.post(api, quorums.headers(), body),
                                        StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                int status = BatchClient.parse(line.getBytes(StandardCharsets.UTF_8)).status();
                failed += status >= 400 && status != 404 ? 1 : 0;
                out.line(line);
                results++;
            }
        } catch (IOException e) {
            throw new ProblemException(
                    "unreachable: the response ended after "
                            + results
                            + " results; the outcomes of the other requests are unknown",
                    e);
        }
        if (failed > 0) {
            throw new ProblemException(
                    "failed: " + failed + " of " + results + " requests; see their results");
        }
        return 0;
    }

    /**
     * Converts the input to a sequence of JSON objects. Each request keeps its line number, so that
     * the node's error messages refer to the right line of the file.
     */
    private static byte[] toJsonLines(byte[] json) throws IOException {
        LookaheadReader text = new LookaheadReader(new ByteArrayInputStream(json));
        RecordReader requests =
                new JsonRecordReader(
                        text,
                        new JsonRecordReader.Envelope(
                                "requests",
                                "an object with 'op', 'bucket' and 'key'",
                                BatchCommand::rejectOtherFields));
        ByteArrayOutputStream lines = new ByteArrayOutputStream(json.length);
        long line = 1;
        for (RecordReader.InputRecord request = requests.next();
                request != null;
                request = requests.next()) {
            for (; line < request.line(); line++) {
                lines.write('\n');
            }
            lines.writeBytes(request.json());
            line = text.position().line();
        }
        return lines.toByteArray();
    }

    private static void rejectOtherFields(Set<String> fields) {
        if (!fields.isEmpty()) {
            throw new ProblemException(
                    "bad-request: the document has '"
                            + fields.iterator().next()
                            + "', but may have only 'requests'");
        }
    }
}
