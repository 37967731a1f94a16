package coterie.cli.data;

import coterie.cli.api.Regions;
import coterie.cli.options.CoverageWarning;
import coterie.cli.options.DocumentCommand;
import coterie.cli.output.StandardOutput;
import coterie.cli.output.TextTable;
import coterie.document.BucketsDocument;
import coterie.document.BucketsDocument.Bucket;
import picocli.CommandLine.Command;

@Command(
        name = "buckets",
        description = {
            "Lists the buckets and their properties.",
            "A bucket exists once it has keys or properties. Its ordinary keys and its strong keys"
                    + " are listed separately."
        },
        footer = "coterie buckets",
        mixinStandardHelpOptions = true)
public final class BucketsCommand extends DocumentCommand<BucketsDocument> {

    public BucketsCommand() {
        super("/v1/buckets", BucketsDocument.class);
    }

    @Override
    public void print(BucketsDocument document, StandardOutput console) {
        new TextTable<>(document.buckets())
                .column("BUCKET", Bucket::name)
                .column("KIND", bucket -> bucket.strong() ? "strong" : "ordinary")
                .column("N", bucket -> bucket.property("n"))
                .column("R", bucket -> bucket.property("r"))
                .column("W", bucket -> bucket.property("w"))
                .column("QUORUM", bucket -> bucket.property("quorum"))
                .column("CONFLICT", bucket -> bucket.property("conflict"))
                .column("TTL", bucket -> bucket.property("ttl"))
                .column("CHANGES", bucket -> bucket.property("changes"))
                .column("OVERWRITE", bucket -> bucket.property("overwrite"))
                .lines()
                .forEach(console::line);
        if (!document.complete()) {
            System.err.println(
                    "coterie: warning: the list may be incomplete, because a member did not report"
                            + " all its buckets");
            new Regions(client().status())
                    .unreachable()
                    .forEach(new CoverageWarning("buckets may be missing")::addMissingRegion);
        }
    }
}
