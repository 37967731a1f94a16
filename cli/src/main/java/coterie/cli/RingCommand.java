package coterie.cli;

import coterie.http.document.RingDocument;
import picocli.CommandLine.Command;

@Command(
        name = "ring",
        description = "Prints the replicas of each partition.",
        footer = "coterie ring",
        mixinStandardHelpOptions = true)
final class RingCommand extends DocumentCommand<RingDocument> {

    RingCommand() {
        super("/v1/cluster/ring", RingDocument.class);
    }

    @Override
    void print(RingDocument ring, StandardOutput console) {
        console.line("epoch " + ring.epoch() + ", n " + ring.n());
        if (ring.change() != null) {
            console.line("under way: " + ProgressText.of(ring.change()));
        }
        new TextTable<>(ring.partitions())
                .column("PARTITION", RingDocument.Partition::id)
                .column("PREFERENCE LIST", one -> String.join(" ", one.preferenceList()))
                .column("WRITES ALSO", one -> String.join(" ", one.writesAlso()))
                .lines()
                .forEach(console::line);
    }
}
