package coterie.benchmarks.endtoend;

import static coterie.benchmarks.endtoend.DynamoRequests.BATCH_ITEMS;
import static coterie.benchmarks.endtoend.DynamoRequests.COLLECTION_ITEMS;
import static coterie.benchmarks.endtoend.DynamoRequests.INDEXED;
import static coterie.benchmarks.endtoend.DynamoRequests.PLAIN;

import coterie.benchmarks.harness.Formats;
import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.TextCodec;
import coterie.benchmarks.load.TextCodec.Text;
import coterie.benchmarks.load.WireProtocol;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Measures the DynamoDB API against the native requests that it translates to. */
final class DynamoExperiment {

    private static final int LOADING_CLIENTS = 8;
    private static final int MAX_REQUEST_BYTES = 2 * BATCH_ITEMS * Testbed.VALUE_BYTES;

    private final Testbed ground;
    private final int items;

    /** The size of the native bucket and of the indexed table, which take longer to load. */
    private final int fewerItems;

    /** Makes every put change its item, and move its index entry. */
    private final AtomicLong indexKey = new AtomicLong();

    /**
     * @param items the size of the table, or null for the scale's default
     */
    DynamoExperiment(Testbed ground, @Nullable Integer items) {
        int usual = ground.scale().keys(Testbed.VALUE_BYTES);
        this.ground = ground;
        this.items = items == null ? usual : items;
        this.fewerItems = Math.min(this.items, usual);
        if (this.items <= 0 || this.items % COLLECTION_ITEMS != 0) {
            throw new IllegalArgumentException(
                    "--items must be a positive multiple of "
                            + COLLECTION_ITEMS
                            + ", not "
                            + items);
        }
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = ground.startNodes()) {
            SystemUnderTest nodes = cluster.subject();
            // Loading retries, so it also waits until the new cluster serves collections.
            Testbed.Case strongWrites =
                    writes(nodes, "strong write", fewerItems, DynamoRequests::strongWrite).loaded();
            try (AdminProbe probe = new AdminProbe(nodes.endpoints())) {
                for (String table : DynamoRequests.TABLES) {
                    probe.dynamoDb("CreateTable", table);
                }
            }
            fill(nodes, PLAIN, items);
            fill(nodes, INDEXED, fewerItems);
            List<Testbed.Case> cases =
                    List.of(
                            reads(nodes, "strong read", fewerItems, 1, DynamoRequests::strongRead),
                            reads(nodes, "GetItem", items, 1, DynamoRequests::getItem),
                            reads(
                                    nodes,
                                    "range read of 100",
                                    fewerItems,
                                    COLLECTION_ITEMS,
                                    DynamoRequests::rangeRead),
                            reads(
                                    nodes,
                                    "Query of 100",
                                    items,
                                    COLLECTION_ITEMS,
                                    DynamoRequests::query),
                            strongWrites,
                            writes(nodes, "PutItem", items, puts(PLAIN)),
                            writes(nodes, "PutItem with one index", fewerItems, puts(INDEXED)),
                            writes(nodes, "ADD to one item", 1, _ -> DynamoRequests.add()));
            ground.heat(cases);
            return new ExperimentResult(
                    "dynamodb",
                    "The DynamoDB API and strong keys: 1 KiB, 64 clients, uniform, no signatures",
                    List.of(
                            Formats.format(
                                    "the table has %,d items; the native bucket and the indexed table have %,d",
                                    items, fewerItems),
                            "each put to the indexed table changes the item's index key"),
                    ground.rows(cases));
        }
    }

    private IntFunction<Text> puts(String table) {
        return item -> DynamoRequests.putItem(table, item, indexKey.decrementAndGet());
    }

    private void fill(SystemUnderTest nodes, String table, int size)
            throws IOException, InterruptedException {
        writes(nodes, table, size / BATCH_ITEMS, batch -> DynamoRequests.batch(table, batch))
                .closed(table, KeyDistribution.Name.uniform, LOADING_CLIENTS)
                .loaded();
    }

    private Testbed.Case reads(
            SystemUnderTest nodes, String name, int size, int perRead, IntFunction<Text> requests) {
        WireProtocol protocol =
                TextCodec.protocol(requests, bytes -> bytes / Testbed.VALUE_BYTES >= perRead);
        return load(nodes, name, Mix.C, size / perRead, protocol);
    }

    private Testbed.Case writes(
            SystemUnderTest nodes, String name, int keys, IntFunction<Text> requests) {
        WireProtocol protocol = TextCodec.protocol(requests, bytes -> bytes < Testbed.VALUE_BYTES);
        return load(nodes, name, Mix.W, keys, protocol);
    }

    private Testbed.Case load(
            SystemUnderTest nodes, String name, Mix mix, int keys, WireProtocol protocol) {
        return ground.load(
                new SystemUnderTest(
                        nodes.endpoints(), nodes.routing(), nodes.processes(), protocol),
                "dynamodb",
                keys,
                MAX_REQUEST_BYTES,
                ground.uniform(name, mix, 2, 2));
    }
}
