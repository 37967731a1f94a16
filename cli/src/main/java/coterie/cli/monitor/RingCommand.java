package coterie.cli.monitor;

import coterie.cli.options.DocumentCommand;
import coterie.cli.options.KeyParameters;
import coterie.cli.output.ProgressText;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import coterie.document.RingDocument;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "ring",
        description = "Prints the replicas of each partition.",
        footer = "coterie ring",
        mixinStandardHelpOptions = true)
public final class RingCommand extends DocumentCommand<RingDocument> {

    @Option(
            names = "--region",
            paramLabel = "REGION",
            description =
                    "print the replicas in this region (default: those that strict requests use)")
    private @Nullable String region;

    public RingCommand() {
        super("/v1/cluster/ring", RingDocument.class);
    }

    @Override
    public String query() {
        return region == null ? "" : "?region=" + KeyParameters.percentEncode(region);
    }

    @Override
    public void print(RingDocument ring, StandardOutput console) {
        console.line("epoch " + ring.epoch() + ", n " + ring.n());
        if (ring.change() != null) {
            console.line("under way: " + ProgressText.of(ring.change()));
        }
        new TextTable<>(ring.partitions())
                .column("PARTITION", RingDocument.Partition::id)
                .column(
                        "PREFERENCE LIST",
                        partition -> String.join(" ", partition.preferenceList()))
                .column("WRITES ALSO", partition -> String.join(" ", partition.writesAlso()))
                .lines()
                .forEach(console::line);
    }
}
