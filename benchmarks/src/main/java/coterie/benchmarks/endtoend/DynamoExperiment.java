package coterie.benchmarks.endtoend;

import static coterie.benchmarks.endtoend.DynamoRequests.INDEXED_TABLE;
import static coterie.benchmarks.endtoend.DynamoRequests.ITEMS_PER_BATCH;
import static coterie.benchmarks.endtoend.DynamoRequests.ITEMS_PER_COLLECTION;
import static coterie.benchmarks.endtoend.DynamoRequests.PLAIN_TABLE;

import coterie.benchmarks.harness.Formats;
import coterie.benchmarks.load.AdminProbe;
import coterie.benchmarks.load.KeyDistribution;
import coterie.benchmarks.load.Mix;
import coterie.benchmarks.load.ProcessCluster;
import coterie.benchmarks.load.SystemUnderTest;
import coterie.benchmarks.load.TextCodec;
import coterie.benchmarks.load.TextCodec.TextRequest;
import coterie.benchmarks.load.WireProtocol;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Measures the DynamoDB API against the native requests that it translates to. */
final class DynamoExperiment {

    private static final int LOADING_CLIENTS = 8;
    private static final int MAX_REQUEST_BYTES = 2 * ITEMS_PER_BATCH * Testbed.VALUE_BYTES;

    private final Testbed testbed;
    private final int items;

    /** The size of the native bucket and of the indexed table, which take longer to load. */
    private final int smallTableItems;

    /** Makes every put change its item, and move its index entry. */
    private final AtomicLong indexKey = new AtomicLong();

    /**
     * @param items the number of items in the table, or null for the default of the {@link
     *     ExperimentSize}
     */
    DynamoExperiment(Testbed testbed, @Nullable Integer items) {
        int defaultItems = testbed.size().keyCountFor(Testbed.VALUE_BYTES);
        this.testbed = testbed;
        this.items = items == null ? defaultItems : items;
        this.smallTableItems = Math.min(this.items, defaultItems);
        if (this.items <= 0 || this.items % ITEMS_PER_COLLECTION != 0) {
            throw new IllegalArgumentException(
                    "--items must be a positive multiple of "
                            + ITEMS_PER_COLLECTION
                            + ", not "
                            + items);
        }
    }

    ExperimentResult measure() throws IOException, InterruptedException {
        try (ProcessCluster cluster = testbed.startNodes()) {
            SystemUnderTest nodes = cluster.allNodes();
            // Preloading retries failed writes, so it also waits
            // until the new cluster can serve collections.
            Testbed.Case strongWrites =
                    writeCase(nodes, "strong write", smallTableItems, DynamoRequests::strongWrite)
                            .preload();
            try (AdminProbe probe = new AdminProbe(nodes.endpoints())) {
                for (String table : DynamoRequests.CREATE_TABLE_REQUESTS) {
                    probe.callDynamoDb("CreateTable", table);
                }
            }
            fill(nodes, PLAIN_TABLE, items);
            fill(nodes, INDEXED_TABLE, smallTableItems);
            List<Testbed.Case> cases =
                    List.of(
                            readCase(
                                    nodes,
                                    "strong read",
                                    smallTableItems,
                                    1,
                                    DynamoRequests::strongRead),
                            readCase(nodes, "GetItem", items, 1, DynamoRequests::getItem),
                            readCase(
                                    nodes,
                                    "range read of 100",
                                    smallTableItems,
                                    ITEMS_PER_COLLECTION,
                                    DynamoRequests::rangeRead),
                            readCase(
                                    nodes,
                                    "Query of 100",
                                    items,
                                    ITEMS_PER_COLLECTION,
                                    DynamoRequests::query),
                            strongWrites,
                            writeCase(nodes, "PutItem", items, putRequests(PLAIN_TABLE)),
                            writeCase(
                                    nodes,
                                    "PutItem with one index",
                                    smallTableItems,
                                    putRequests(INDEXED_TABLE)),
                            writeCase(
                                    nodes,
                                    "ADD to one item",
                                    1,
                                    _ -> DynamoRequests.incrementItem()));
            testbed.warmUp(cases);
            return new ExperimentResult(
                    "dynamodb",
                    "The DynamoDB API and strong keys: 1 KiB, 64 clients, uniform, no signatures",
                    List.of(
                            Formats.format(
                                    "the table has %,d items; the native bucket and the indexed table have %,d",
                                    items, smallTableItems),
                            "each put to the indexed table changes the item's index key"),
                    testbed.measureInterleaved(cases));
        }
    }

    private IntFunction<TextRequest> putRequests(String table) {
        return item -> DynamoRequests.putItem(table, item, indexKey.decrementAndGet());
    }

    private void fill(SystemUnderTest nodes, String table, int size)
            throws IOException, InterruptedException {
        writeCase(
                        nodes,
                        table,
                        size / ITEMS_PER_BATCH,
                        batch -> DynamoRequests.batchWriteItem(table, batch))
                .closedLoop(table, KeyDistribution.Name.uniform, LOADING_CLIENTS)
                .preload();
    }

    private Testbed.Case readCase(
            SystemUnderTest nodes,
            String name,
            int size,
            int itemsPerRead,
            IntFunction<TextRequest> requests) {
        WireProtocol protocol =
                TextCodec.protocol(requests, bytes -> bytes / Testbed.VALUE_BYTES >= itemsPerRead);
        return newCase(nodes, name, Mix.C, size / itemsPerRead, protocol);
    }

    private Testbed.Case writeCase(
            SystemUnderTest nodes, String name, int keys, IntFunction<TextRequest> requests) {
        WireProtocol protocol = TextCodec.protocol(requests, bytes -> bytes < Testbed.VALUE_BYTES);
        return newCase(nodes, name, Mix.W, keys, protocol);
    }

    private Testbed.Case newCase(
            SystemUnderTest nodes, String name, Mix mix, int keys, WireProtocol protocol) {
        return testbed.newCase(
                new SystemUnderTest(nodes.endpoints(), nodes.routing(), nodes.cpuTime(), protocol),
                "dynamodb",
                keys,
                MAX_REQUEST_BYTES,
                testbed.uniformClosedLoop(name, mix, 2, 2));
    }
}
