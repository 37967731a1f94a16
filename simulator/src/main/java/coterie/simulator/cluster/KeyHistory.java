package coterie.simulator.cluster;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.CoordinatedWrite;
import coterie.storage.StoredRecord;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The true history of one key: every write that received a dot, and the set of writes that each
 * superseded.
 *
 * <p>Causal contexts compress such sets. Here they are explicit, so that the cluster's claims can
 * be checked against what happened. A set of writes is a set of their indices. It is
 * <em>closed</em> if it contains the causal past of each of its writes.
 */
final class KeyHistory {

    private final Key key;
    private final Violations violations;
    private final IssuedDots issuedDots;
    private final List<Write> writes = new ArrayList<>();
    private final Map<Dot, Write> byDot = new TreeMap<>();
    private final Map<String, Write> byName = new TreeMap<>();

    /** For each context that a client was given, what it may cover. Never iterated. */
    private final Map<CausalContext, BitSet> coverageByClientContext = new HashMap<>();

    /** The writes of which a client was told that nothing was done. */
    private final Map<String, String> rejectedWrites = new TreeMap<>();

    /** What collected tombstones had superseded, and what forgotten entries of contexts covered. */
    private final BitSet obsoleteWrites = new BitSet();

    /** The same, and the tombstones: nobody need know of them any more. */
    private final BitSet purgedWrites = new BitSet();

    /** All that anybody has ever claimed to have seen. */
    private CausalContext observedContext = CausalContext.EMPTY;

    KeyHistory(Key key, Violations violations, IssuedDots issuedDots) {
        this.key = key;
        this.violations = violations;
        this.issuedDots = issuedDots;
    }

    /** A replica has given the write a dot, and stores this record. */
    void recordWrite(
            NodeId coordinator, CoordinatedWrite update, StoredRecord record, long nowNanos) {
        Dot dot = latestLocalDot(record);
        issuedDots.add(dot, coordinator, key);
        if (byDot.containsKey(dot)) {
            return;
        }
        violations.require(
                !observedContext.covers(dot),
                Rule.DOTS_ARE_UNIQUE,
                dot + " of " + key + " was claimed before " + coordinator + " issued it");
        CausalContext context = update.context();
        BitSet superseded;
        BitSet causalPast;
        if (context == null || update.lastWriteWins()) {
            superseded = implicitlySupersededWrites(update, record);
            causalPast = superseded;
        } else {
            superseded = writesCoveredBy(context);
            causalPast = writesKnownToClient(context);
        }
        Write write =
                new Write(
                        writes.size(),
                        dot,
                        update.value(),
                        context,
                        coordinator,
                        nowNanos,
                        superseded,
                        causalPast);
        writes.add(write);
        byDot.put(dot, write);
        if (!(update.value() instanceof Tombstone)) {
            String name = NamedValues.nameOf(update.value());
            Write previous = byName.putIfAbsent(name, write);
            violations.require(
                    !rejectedWrites.containsKey(name),
                    Rule.NOTHING_DONE_IS_NOTHING,
                    write + " was made after its client was told: " + rejectedWrites.get(name));
            violations.require(
                    previous == null,
                    Rule.NO_SIBLING_INVENTED,
                    "one write made two siblings: " + previous + ", " + write);
        }
    }

    /** The dot that the record's own actor issued last. */
    private static Dot latestLocalDot(StoredRecord record) {
        return record.siblings().context().vector().stream()
                .filter(dot -> dot.actor().equals(record.actor()))
                .findFirst()
                .orElseThrow();
    }

    /**
     * What a write without a context superseded: all that was held where it deletes or where the
     * last write wins, else nothing but deletions.
     */
    private BitSet implicitlySupersededWrites(CoordinatedWrite update, StoredRecord record) {
        if (record.siblings().values().size() > 1) {
            return new BitSet();
        }
        BitSet storedWrites = writesCoveredBy(record.siblings().context());
        if (!(update.value() instanceof Tombstone) && !update.lastWriteWins()) {
            BitSet superseded = new BitSet();
            storedWrites.stream().forEach(index -> superseded.or(writes.get(index).causalPast()));
            storedWrites.stream()
                    .filter(index -> !superseded.get(index))
                    .filter(index -> !(writes.get(index).value() instanceof Tombstone))
                    .forEach(index ->
                            violations.report(
                                    Rule.NO_WRITE_LOST,
                                    writes.get(index) + " fell to a write that had seen nothing"));
        }
        return storedWrites;
    }

    /** A client was told that its write was not made, and never will be. */
    void recordRejected(String name, String response) {
        violations.require(
                !byName.containsKey(name),
                Rule.NOTHING_DONE_IS_NOTHING,
                byName.get(name) + " was made, and its client was told: " + response);
        rejectedWrites.put(name, response);
    }

    /** Checks what a replica or a reader holds, and returns all that it may cover: a closed set. */
    BitSet checkSiblings(Siblings siblings, String holder) {
        BitSet knownWrites = new BitSet();
        BitSet present = new BitSet();
        BitSet superseded = new BitSet();
        for (Sibling sibling : siblings.values()) {
            Write write = byDot.get(sibling.dot());
            if (write == null || !write.value().equals(sibling.value())) {
                violations.report(
                        Rule.NO_SIBLING_INVENTED,
                        holder
                                + " has "
                                + NamedValues.nameOf(sibling.value())
                                + " under "
                                + sibling.dot()
                                + ", which is "
                                + write);
            } else {
                addWithCausalPast(knownWrites, write);
                present.set(write.index());
                superseded.or(write.superseded());
            }
        }
        present.and(superseded);
        violations.require(
                present.isEmpty(),
                Rule.SUPERSEDED_IS_GONE,
                holder + " has " + describe(present) + " beside what superseded it");
        requireCoversOnlyKnown(siblings.context(), knownWrites, holder);
        observedContext = observedContext.join(siblings.context());
        return knownWrites;
    }

    /** A replica has collected these tombstones: what they superseded must never show again. */
    void recordPurge(Siblings tombstones) {
        tombstones.values().stream()
                .map(sibling -> byDot.get(sibling.dot()))
                .filter(Objects::nonNull)
                .forEach(write -> {
                    obsoleteWrites.or(write.causalPast());
                    addWithCausalPast(purgedWrites, write);
                });
    }

    /** A replica has forgotten this part of its context: none of these writes must show again. */
    void recordPruning(CausalContext prunedContext) {
        BitSet covered = writesCoveredBy(prunedContext);
        obsoleteWrites.or(covered);
        purgedWrites.or(covered);
    }

    /** All that was superseded by what replicas have forgotten by now. */
    BitSet obsoleteWrites() {
        return (BitSet) obsoleteWrites.clone();
    }

    /** Whether the write went with a tombstone that was collected. */
    boolean isPurged(Write write) {
        return purgedWrites.get(write.index());
    }

    /** Which of the writes must still be known, though tombstones were collected. */
    BitSet withoutPurged(BitSet indices) {
        BitSet remaining = (BitSet) indices.clone();
        remaining.andNot(purgedWrites);
        return remaining;
    }

    /** What a replica or a reader holds must be none of these, which were gone before. */
    void requireNoResurrection(Siblings siblings, BitSet obsolete, String holder) {
        for (Sibling sibling : siblings.values()) {
            Write write = byDot.get(sibling.dot());
            violations.require(
                    write == null || !obsolete.get(write.index()),
                    Rule.NOTHING_COMES_BACK,
                    holder + " has " + write + " of " + key + ", which all had forgotten");
        }
    }

    /** A client was given this context after it saw these writes. */
    void recordClientContext(CausalContext context, BitSet knownWrites, String holder) {
        requireCoversOnlyKnown(context, knownWrites, holder);
        observedContext = observedContext.join(context);
        BitSet covered = writesCoveredBy(context);
        covered.and(knownWrites);
        coverageByClientContext.merge(
                context,
                withCausalPast(covered),
                (union, added) -> {
                    union.or(added);
                    return union;
                });
    }

    /**
     * What a replica has forgotten of its context was superseded permanently. A write that it
     * coordinates then does not tell of that, and one that has not forgotten it yet covers more.
     */
    private void requireCoversOnlyKnown(CausalContext context, BitSet knownWrites, String holder) {
        BitSet covered = writesCoveredBy(context);
        covered.andNot(knownWrites);
        covered.andNot(purgedWrites);
        violations.require(
                covered.isEmpty(),
                Rule.NO_CONTEXT_OVERREACHES,
                "the context of "
                        + holder
                        + " for "
                        + key
                        + " covers "
                        + describe(covered)
                        + ", which it never saw");
    }

    /** What the holder of a context that the cluster gave out may cover. */
    BitSet writesKnownToClient(@Nullable CausalContext context) {
        BitSet knownWrites = context == null ? null : coverageByClientContext.get(context);
        return knownWrites == null ? new BitSet() : (BitSet) knownWrites.clone();
    }

    /** The write of this value, if a replica has given it a dot. */
    @Nullable Write findByName(String name) {
        return byName.get(name);
    }

    /** The deletions with this context that the node coordinated since then. */
    List<Write> deletions(NodeId coordinator, @Nullable CausalContext context, long sinceNanos) {
        return writes.stream()
                .filter(write ->
                        write.value() instanceof Tombstone
                                && write.coordinator().equals(coordinator)
                                && write.atNanos() >= sinceNanos
                                && Objects.equals(context, write.context()))
                .toList();
    }

    /** The writes whose dots the context covers. */
    BitSet writesCoveredBy(CausalContext context) {
        BitSet covered = new BitSet();
        for (Write write : writes) {
            if (context.covers(write.dot())) {
                covered.set(write.index());
            }
        }
        return covered;
    }

    private BitSet withCausalPast(BitSet indices) {
        BitSet closed = new BitSet();
        indices.stream().forEach(index -> addWithCausalPast(closed, writes.get(index)));
        return closed;
    }

    /** Adds a write and its past to a closed set. */
    static void addWithCausalPast(BitSet knownWrites, Write write) {
        knownWrites.or(write.causalPast());
        knownWrites.set(write.index());
    }

    String describe(BitSet indices) {
        return indices.stream()
                .mapToObj(index -> writes.get(index).toString())
                .collect(Collectors.joining(", "));
    }

    Key key() {
        return key;
    }

    int writeCount() {
        return writes.size();
    }

    /** The most that a reader who finds no value can know: all deletes, and their past. */
    BitSet deletesWithCausalPast() {
        BitSet knownWrites = new BitSet();
        writes.stream()
                .filter(write -> write.value() instanceof Tombstone)
                .forEach(write -> addWithCausalPast(knownWrites, write));
        return knownWrites;
    }
}
