package coterie.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.storage.lmdb.DurableFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "import-all",
        description = {
            "Stores what 'export-all' wrote: first the buckets' properties, then their keys.",
            "Given again after a break, it passes over the buckets that are done, and writes no value twice."
        },
        footer = "coterie import-all dump",
        mixinStandardHelpOptions = true)
final class ImportAllCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(paramLabel = "DIR", description = "the folder")
    private Path folder = Path.of("");

    @Override
    public Integer call() throws IOException {
        ClusterExport export = ClusterExport.in(folder);
        if (export == null || export.done() < export.parts().size()) {
            throw new ProblemException(
                    "not-imported: "
                            + folder
                            + " holds no finished export; 'export-all' finishes one");
        }
        ApiClient api = client.client();
        export.properties()
                .forEach((bucket, properties) -> {
                    if (!properties.equals(api.properties(bucket))) {
                        api.request(
                                        "PUT",
                                        "/v1/buckets/" + KeyParameters.encoded(bucket),
                                        Map.of(),
                                        properties.toString().getBytes(UTF_8))
                                .successful();
                    }
                });
        String name = "imported-into-" + KeyParameters.encoded(api.cluster());
        DurableFile progress = new DurableFile(folder, name);
        int done =
                progress.read() instanceof DurableFile.Sound sound
                        ? ByteBuffer.wrap(sound.bytes()).getInt()
                        : 0;
        for (; done < export.parts().size(); done++) {
            if (Files.isWritable(folder)) {
                progress.write(ByteBuffer.allocate(Integer.BYTES).putInt(done).array());
            }
            ClusterExport.Part part = export.parts().get(done);
            System.err.println(export.title(done));
            Path file = export.file(folder, done);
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
                                                Map.of(),
                                                Map.of()));
            }
        }
        if (Files.isWritable(folder)) {
            Files.deleteIfExists(folder.resolve(name));
        }
        System.err.println("imported all of " + folder);
        return 0;
    }
}
