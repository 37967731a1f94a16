package coterie.dynamodb.store;

import static java.util.concurrent.CompletableFuture.completedFuture;

import coterie.dynamodb.table.Table;
import coterie.dynamodb.value.Item;
import coterie.ring.Key;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The entry point to tables and items for the requests of one event loop. */
public final class Store {
    private final Loop loop;
    private final Catalog catalog;
    private final TransactionQueue transactions;
    private final EntryCollector collector;
    private final List<ItemWriter> writers;
    private final ItemCounter itemCounter;

    private Store(
            Loop loop,
            EntryCollector collector,
            List<ItemWriter> writers,
            ItemCounter itemCounter) {
        this.loop = loop;
        this.catalog = new Catalog(loop);
        this.transactions = new TransactionQueue(loop);
        this.collector = collector;
        this.writers = writers;
        this.itemCounter = itemCounter;
    }

    /** One store for each loop of a node. */
    public static List<Store> forLoops(List<Loop> loops) {
        List<ItemWriter> writers = new ArrayList<>();
        List<Store> stores = new ArrayList<>();
        ItemCounter itemCounter = new ItemCounter(loops.getFirst());
        for (Loop loop : loops) {
            EntryCollector collector = new EntryCollector(loop, loops.size());
            writers.add(new ItemWriter(loop, collector));
            stores.add(new Store(loop, collector, writers, itemCounter));
        }
        return stores;
    }

    /** A store on an additional loop, to which other stores pass no writes. */
    public Store newSpare() {
        Loop spare = loop.newSpare();
        return new Store(spare, new EntryCollector(spare, writers.size()), writers, itemCounter);
    }

    public Loop loop() {
        return loop;
    }

    public Catalog catalog() {
        return catalog;
    }

    public ItemCounter itemCounter() {
        return itemCounter;
    }

    public CompletableFuture<StoredItem> read(Scope scope, Table table, Key key) {
        return new ItemRepair(this, scope).read(table, key);
    }

    /** Reads items at one instant. Each key belongs to the table at the same position. */
    public CompletableFuture<List<Item>> snapshot(Scope scope, List<Table> tables, List<Key> keys) {
        return ItemTransaction.read(scope, tables, keys)
                .thenCompose(items ->
                        new ItemRepair(this, scope)
                                .repair(tables, keys, items)
                                .thenCompose(isStale ->
                                        isStale
                                                ? snapshot(scope, tables, keys)
                                                : completedFuture(
                                                        items.stream()
                                                                .map(StoredItem::item)
                                                                .toList())));
    }

    /**
     * Changes one item. All of this node's single-item writes to the same key go through one queue.
     */
    public CompletableFuture<Mutation.Result> write(Scope scope, Mutation mutation) {
        return writers.get(Math.floorMod(mutation.key().hashCode(), writers.size()))
                .submit(scope, mutation);
    }

    public CompletableFuture<ItemTransaction.Result> transact(
            Scope scope,
            List<Mutation> mutations,
            ItemTransaction.@Nullable IdempotencyToken token) {
        return transactions.run(
                mutations.stream().map(Mutation::key).toList(),
                new ItemTransaction(scope, collector, new ItemRepair(this, scope), mutations, token)
                        ::run);
    }

    public PageReader reader(Scope scope, PageRequest request) {
        return new PageReader(scope, collector, new ItemRepair(this, scope), request);
    }
}
