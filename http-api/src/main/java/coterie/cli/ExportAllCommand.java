package coterie.cli;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "export-all",
        description = {
            "Exports all buckets and their properties to a directory.",
            "It includes strong keys. After an interruption, run it again to resume."
        },
        footer = "coterie export-all dump",
        mixinStandardHelpOptions = true)
final class ExportAllCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Parameters(
            paramLabel = "DIR",
            description = "the target directory, which is created if necessary")
    private Path folder = Path.of("");

    @Override
    public Integer call() throws IOException, InterruptedException {
        ApiClient api = client.client();
        String cluster = api.cluster();
        ClusterExport export = ClusterExport.in(Files.createDirectories(folder));
        if (export == null) {
            export = ClusterExport.of(api);
            export.save(folder, 0, null, 0);
        } else if (export.done() == export.parts().size() || !export.cluster().equals(cluster)) {
            throw new ProblemException(
                    "not-exported: "
                            + folder
                            + " contains a finished export or an export of another cluster; choose another directory");
        }
        for (int part = export.done(); part < export.parts().size(); part++) {
            export(api, export, part);
            export = export.save(folder, part + 1, null, 0);
        }
        System.err.println("exported all to " + folder);
        return 0;
    }

    private void export(ApiClient api, ClusterExport export, int number) throws IOException {
        ClusterExport.Part part = export.parts().get(number);
        try (FileOutputStream out =
                new FileOutputStream(export.file(folder, number).toFile(), true)) {
            FileChannel file = out.getChannel();
            boolean resumes = file.size() >= export.bytes();
            file.truncate(resumes ? export.bytes() : 0);
            Consumer<List<String>> paged =
                    keys ->
                            unchecked(() -> {
                                file.force(true);
                                if (!keys.isEmpty()) {
                                    export.save(folder, number, keys.getLast(), file.size());
                                }
                                System.err.println(
                                        export.title(number) + ": " + file.size() + " bytes");
                            });
            // All primaries, since a request may have been acknowledged by a single one.
            ExportCommand.export(
                    part.strong() ? api : api.with("Coterie-Quorum", "strict"),
                    part.space(),
                    new KeyPages(part.bucket()),
                    "all",
                    new ExportCommand.Output(
                            bytes -> unchecked(() -> out.write(bytes)),
                            resumes ? export.after() : null,
                            paged));
        }
    }

    private interface Writing {
        void run() throws IOException;
    }

    private static void unchecked(Writing writing) {
        try {
            writing.run();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
