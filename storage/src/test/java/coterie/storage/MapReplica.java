package coterie.storage;

import coterie.storage.map.CounterFolding;
import coterie.storage.map.MapEntry;
import coterie.storage.map.MapUpdate;
import coterie.storage.map.MapView;
import coterie.storage.map.SeenCounters;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.Change;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.DotSource;
import coterie.storage.update.FoldCounters;
import coterie.storage.update.MapWrite;
import coterie.storage.update.Merge;
import coterie.storage.update.Observation;
import coterie.storage.update.RemovalPolicy;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Update;
import coterie.storage.version.Actor;
import coterie.storage.version.Attempt;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import coterie.storage.version.EntryLayout;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import coterie.storage.version.Value;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An in-memory replica of one map, which applies real updates without a storage engine. */
public final class MapReplica implements DotSource {

    static final long NOW_MILLIS = 1_800_000_000_000L;

    RecordLookup current = RecordLookup.Missing.MISSING;
    public long wallMillis = NOW_MILLIS;
    public long clusterMillis = NOW_MILLIS;
    int maxSingleIds = 256;
    private long incarnation;
    private long counter;

    /**
     * @param number determines how this replica's dots sort relative to those of other replicas
     */
    public MapReplica(int number) {
        incarnation = number * 1_000_000L;
    }

    @Override
    public long incarnation() {
        return incarnation;
    }

    @Override
    public long lastCounter() {
        return counter;
    }

    @Override
    public long nextCounter() {
        return ++counter;
    }

    @Override
    public void renewIncarnation() {
        incarnation++;
    }

    public static MapUpdate adding(MapEntry... entries) {
        return new MapUpdate(List.of(entries), List.of(), List.of(), 1 << 20);
    }

    public static MapUpdate removing(MapEntry... entries) {
        return new MapUpdate(List.of(), List.of(entries), List.of(), 1 << 20);
    }

    public static MapUpdate clearing(String field) {
        return new MapUpdate(List.of(), List.of(), List.of(field), 1 << 20);
    }

    public Change apply(Update update) {
        Change change = update.apply(current, this);
        if (change instanceof Change.Store store) {
            current = new RecordLookup.Found(store.record());
        }
        return change;
    }

    public Change update(MapUpdate update, Siblings readSiblings, @Nullable CausalContext context) {
        return update(update, readSiblings, context, SeenCounters.NONE);
    }

    /** Applies an update with the context of a client that has read these siblings. */
    public Change updateAfterReading(MapUpdate update, Siblings seen) {
        return update(update, seen, seen.context(), Observation.of(seen).counters());
    }

    private Change update(
            MapUpdate update,
            Siblings readSiblings,
            @Nullable CausalContext context,
            SeenCounters seen) {
        return apply(
                new MapWrite(
                        update,
                        readSiblings,
                        Siblings.NONE,
                        context,
                        seen,
                        wallMillis,
                        3,
                        clusterMillis,
                        clusterMillis,
                        maxSingleIds,
                        null));
    }

    /** Applies an update whose removals are based on this replica's current state. */
    public Change update(MapUpdate update) {
        return update(update, siblings(), null);
    }

    public void increment(String requestId, long amount) {
        update(adding(MapEntry.counter("n", requestId, amount)));
    }

    public Change write(Value value, @Nullable CausalContext context) {
        return write(value, context, Observation.NONE, null, false);
    }

    /** Deletes with the context of a client that has read these siblings. */
    public Change deleteAfterReading(Siblings seen) {
        return write(Tombstone.TOMBSTONE, seen.context(), Observation.of(seen), null, false);
    }

    public Change write(
            Value value,
            @Nullable CausalContext context,
            Observation observed,
            @Nullable Attempt attempt,
            boolean keepsExpiry) {
        return apply(
                new CoordinatedWrite(
                        context,
                        value,
                        wallMillis,
                        3,
                        new SiblingLimits(100, 1 << 20),
                        false,
                        CausalContext.EMPTY,
                        Value.NO_TIME,
                        false,
                        attempt,
                        RemovalPolicy.LOCAL,
                        observed,
                        keepsExpiry));
    }

    Change restore(List<Value> values) {
        return apply(
                new CoordinatedWrite.Restore(
                        values,
                        Value.NEVER,
                        siblings().context(),
                        CausalContext.EMPTY,
                        wallMillis,
                        3,
                        clusterMillis,
                        RemovalPolicy.LOCAL));
    }

    public void foldAll() {
        apply(new FoldCounters(CounterFolding.listCandidates(siblings(), null, Long.MAX_VALUE), 0));
    }

    public void merge(Siblings peerSiblings) {
        apply(new Merge(new ReplicatedRecord(peerSiblings, 3), false));
    }

    void replace(Siblings siblings) {
        current = new RecordLookup.Found(new StoredRecord(siblings, 3, actor(), true));
    }

    /** Rewrites the map as releases before 0.10.0 stored it. */
    public void removeOrigins() {
        List<Sibling> entries = new ArrayList<>(siblings().values());
        entries.replaceAll(entry -> {
            byte[] plain = EntryLayout.withoutOrigin(((Content) entry.value()).bytes());
            return new Sibling(
                    entry.dot(),
                    entry.writtenAtMillis(),
                    new Content(Content.MAP_ENTRY_TYPE, plain));
        });
        replace(Siblings.of(siblings().context(), entries));
    }

    @Nullable Actor actor() {
        return current instanceof RecordLookup.Found found ? found.record().actor() : null;
    }

    public Siblings siblings() {
        return current.siblings();
    }

    public MapView view() {
        return MapView.of(siblings());
    }

    public long counterValue() {
        return view().counters().getOrDefault("n", BigInteger.ZERO).longValueExact();
    }

    public static void mergeAll(MapReplica... replicas) {
        for (MapReplica sender : replicas) {
            for (MapReplica receiver : replicas) {
                receiver.merge(sender.siblings());
            }
        }
    }
}
