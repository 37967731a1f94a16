package coterie.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "import-all",
        description = {
            "Imports a directory that 'export-all' wrote.",
            "It sets bucket properties first. After an interruption, run it again to resume:"
                    + " finished buckets are skipped, and no value is written twice."
        },
        footer = "coterie import-all dump",
        mixinStandardHelpOptions = true)
final class ImportAllCommand implements Subcommand {

    @Spec
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Timeout timeout = new ClientOptions.Timeout();

    @Parameters(paramLabel = "DIR", description = "the directory that 'export-all' wrote")
    private Path directory = Path.of("");

    @Override
    public Integer call() throws IOException {
        StandardStream.requireDirectory(command.commandLine(), directory);
        ExportIndex export = ExportIndex.in(directory);
        if (export == null || !export.isFinished()) {
            throw new ProblemException(
                    "not-imported: "
                            + directory
                            + " does not contain a finished export; run 'export-all' again to"
                            + " finish it");
        }
        ApiClient api = client.client();
        export.properties().forEach((bucket, properties) -> set(api, bucket, properties));
        String name = "imported-into-" + KeyParameters.encoded(api.cluster());
        DurableFile progress = new DurableFile(directory, name);
        int done =
                progress.read() instanceof DurableFile.Sound sound
                        ? ByteBuffer.wrap(sound.bytes()).getInt()
                        : 0;
        for (; done < export.parts().size(); done++) {
            if (Files.isWritable(directory)) {
                progress.write(ByteBuffer.allocate(Integer.BYTES).putInt(done).array());
            }
            ExportIndex.Part part = export.parts().get(done);
            System.err.println(export.title(done));
            Path file = export.file(directory, done);
            if (Files.size(file) != export.lengths().get(done)) {
                throw new ProblemException(
                        "not-imported: "
                                + file
                                + " has "
                                + Files.size(file)
                                + " bytes, but was exported with "
                                + export.lengths().get(done));
            }
            try (InputStream in = Files.newInputStream(file)) {
                var _ =
                        new ImportCommand()
                                .importFrom(
                                        in,
                                        new ImportedLine.Target(
                                                api,
                                                part.space(),
                                                part.bucket(),
                                                timeout.headers(),
                                                timeout.headers()));
            }
        }
        if (Files.isWritable(directory)) {
            Files.deleteIfExists(directory.resolve(name));
        }
        var _ = new Omissions(directory).report();
        System.err.println("imported all of " + directory);
        return 0;
    }

    private void set(ApiClient api, String bucket, JsonNode properties) {
        if (!properties.equals(api.properties(bucket))) {
            api.request(
                            "PUT",
                            "/v1/buckets/" + KeyParameters.encoded(bucket),
                            timeout.headers(),
                            properties.toString().getBytes(UTF_8))
                    .successful();
        }
    }
}
