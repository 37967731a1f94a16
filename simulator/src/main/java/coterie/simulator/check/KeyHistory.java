package coterie.simulator.check;

import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.StoredRecord;
import coterie.storage.update.CoordinatedWrite;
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
import java.util.Optional;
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
public final class KeyHistory {

    private final Key key;
    private final Violations violations;
    private final IssuedDots issuedDots;
    private final List<Write> writes = new ArrayList<>();
    private final Map<Dot, Write> byDot = new TreeMap<>();
    private final Map<String, Write> byName = new TreeMap<>();

    /**
     * For each context returned to a client, the writes that it may cover. Never iterated, so hash
     * order cannot affect a run.
     */
    private final Map<CausalContext, BitSet> coverageByClientContext = new HashMap<>();

    /**
     * The responses that told a client that its write was not applied, by the name of the value.
     */
    private final Map<String, String> rejectedWrites = new TreeMap<>();

    /**
     * For each context, how many deletes may still get a dot. They are counted because they have no
     * name. Never iterated.
     */
    private final Map<Optional<CausalContext>, Integer> openDeletes = new HashMap<>();

    /**
     * The writes that purged tombstones superseded or pruned context entries covered. They must
     * never reappear.
     */
    private final BitSet obsoleteWrites = new BitSet();

    /**
     * The obsolete writes and the purged tombstones themselves. Contexts no longer have to cover
     * them.
     */
    private final BitSet purgedWrites = new BitSet();

    /** The union of all contexts that any replica or client has had. */
    private CausalContext observedContext = CausalContext.EMPTY;

    public KeyHistory(Key key, Violations violations, IssuedDots issuedDots) {
        this.key = key;
        this.violations = violations;
        this.issuedDots = issuedDots;
    }

    /**
     * Called when a replica has issued a dot for the write, and is storing the resulting record.
     */
    public void recordWrite(
            NodeId coordinator, CoordinatedWrite update, StoredRecord record, long nowNanos) {
        Dot dot = latestLocalDot(record);
        issuedDots.add(dot, coordinator, key);
        if (byDot.containsKey(dot)) {
            return;
        }
        violations.require(
                !observedContext.covers(dot),
                Rule.DOTS_ARE_UNIQUE,
                dot
                        + " of "
                        + key
                        + " was covered by a context before "
                        + coordinator
                        + " issued it");
        // The context of an overwrite comes from its own read, and not from the client.
        CausalContext context = update.overwrites() ? null : update.context();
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
        if (update.value() instanceof Tombstone) {
            closeDelete(context, Rule.NO_SIBLING_INVENTED);
        } else {
            String name = NamedValues.nameOf(update.value());
            Write previous = byName.putIfAbsent(name, write);
            violations.require(
                    !rejectedWrites.containsKey(name),
                    Rule.NOTHING_DONE_IS_NOTHING,
                    write + " was applied after it was rejected with: " + rejectedWrites.get(name));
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
     * Returns the writes superseded by a write without a context. A delete or a last-write-wins
     * write supersedes everything that the coordinator stored. Any other write may supersede only
     * tombstones.
     */
    private BitSet implicitlySupersededWrites(CoordinatedWrite update, StoredRecord record) {
        if (record.siblings().values().size() > 1) {
            return new BitSet();
        }
        BitSet storedWrites = writesCoveredBy(record.siblings().context());
        if (!(update.value() instanceof Tombstone)
                && !update.lastWriteWins()
                && !update.overwrites()) {
            BitSet superseded = new BitSet();
            storedWrites.stream().forEach(index -> superseded.or(writes.get(index).causalPast()));
            storedWrites.stream()
                    .filter(index -> !superseded.get(index))
                    .filter(index -> !(writes.get(index).value() instanceof Tombstone))
                    .forEach(index ->
                            violations.report(
                                    Rule.NO_WRITE_LOST,
                                    writes.get(index)
                                            + " was superseded by a write without a context"));
        }
        return storedWrites;
    }

    /** Records that a client has sent a delete. */
    public void openDelete(@Nullable CausalContext context) {
        openDeletes.merge(Optional.ofNullable(context), 1, Integer::sum);
    }

    /** A delete gets one dot or is reported as not applied, but never both. */
    public void closeDelete(@Nullable CausalContext context, Rule rule) {
        // Null if a test has sent the delete without the ResponseChecker.
        Integer remaining =
                openDeletes.computeIfPresent(Optional.ofNullable(context), (_, count) -> count - 1);
        violations.require(
                remaining == null || remaining >= 0,
                rule,
                key + " has more tombstones than deletes that may have been applied");
    }

    /** Records a response which guarantees that the write was not applied and never will be. */
    public void recordRejected(String name, String response) {
        violations.require(
                !byName.containsKey(name),
                Rule.NOTHING_DONE_IS_NOTHING,
                byName.get(name) + " was applied, but then rejected with: " + response);
        rejectedWrites.put(name, response);
    }

    /**
     * Checks the siblings of a replica or a response. Returns the closed set of writes that their
     * context may cover.
     */
    public BitSet checkSiblings(Siblings siblings, String holder) {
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
                                + ", but that dot belongs to "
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
                holder
                        + " has "
                        + describe(present)
                        + " as a sibling of a write that superseded it");
        requireCoversOnlyKnown(siblings.context(), knownWrites, holder);
        observedContext = observedContext.join(siblings.context());
        return knownWrites;
    }

    /**
     * Records that a replica purged these tombstones. The writes that they superseded must never
     * reappear.
     */
    public void recordPurge(Siblings tombstones) {
        tombstones.values().stream()
                .map(sibling -> byDot.get(sibling.dot()))
                .filter(Objects::nonNull)
                .forEach(write -> {
                    obsoleteWrites.or(write.causalPast());
                    addWithCausalPast(purgedWrites, write);
                });
    }

    /**
     * Records that a replica pruned these context entries. The writes that they covered must never
     * reappear.
     */
    public void recordPruning(CausalContext prunedContext) {
        BitSet covered = writesCoveredBy(prunedContext);
        obsoleteWrites.or(covered);
        purgedWrites.or(covered);
    }

    /** Returns a snapshot of the writes that must never reappear. */
    public BitSet obsoleteWrites() {
        return (BitSet) obsoleteWrites.clone();
    }

    /** Whether the write was removed by a purge or by context pruning. */
    public boolean isPurged(Write write) {
        return purgedWrites.get(write.index());
    }

    public BitSet withoutPurged(BitSet indices) {
        BitSet remaining = (BitSet) indices.clone();
        remaining.andNot(purgedWrites);
        return remaining;
    }

    /** Checks that no sibling is one of the given obsolete writes. */
    public void requireNoResurrection(Siblings siblings, BitSet obsolete, String holder) {
        for (Sibling sibling : siblings.values()) {
            Write write = byDot.get(sibling.dot());
            violations.require(
                    write == null || !obsolete.get(write.index()),
                    Rule.NOTHING_COMES_BACK,
                    holder + " has " + write + " of " + key + ", which had been purged");
        }
    }

    /** Checks and records a context that was returned to a client that has seen these writes. */
    public void recordClientContext(CausalContext context, BitSet knownWrites, String holder) {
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
     * Purged writes are exempt. After a replica prunes its context, the writes that it coordinates
     * omit the pruned entries, while the contexts of other replicas may still cover them.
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

    /**
     * Returns the writes that a context returned to a client may cover. The set is empty for a null
     * or unknown context.
     */
    public BitSet writesKnownToClient(@Nullable CausalContext context) {
        BitSet knownWrites = context == null ? null : coverageByClientContext.get(context);
        return knownWrites == null ? new BitSet() : (BitSet) knownWrites.clone();
    }

    /** Returns the write of the named value, or null if no dot has been issued for it. */
    public @Nullable Write findByName(String name) {
        return byName.get(name);
    }

    /**
     * Returns the deletes with this context that the node coordinated at or after the given time.
     */
    public List<Write> deletions(
            NodeId coordinator, @Nullable CausalContext context, long sinceNanos) {
        return writes.stream()
                .filter(write ->
                        write.value() instanceof Tombstone
                                && write.coordinator().equals(coordinator)
                                && write.atNanos() >= sinceNanos
                                && Objects.equals(context, write.context()))
                .toList();
    }

    /** The writes whose dots the context covers. */
    public BitSet writesCoveredBy(CausalContext context) {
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
    public static void addWithCausalPast(BitSet knownWrites, Write write) {
        knownWrites.or(write.causalPast());
        knownWrites.set(write.index());
    }

    /** Whether one of the writes supersedes the one with this dot. */
    public boolean isSupersededByAny(Dot dot, BitSet indices) {
        Write write = byDot.get(dot);
        return write != null
                && indices.stream()
                        .anyMatch(index -> writes.get(index).causalPast().get(write.index()));
    }

    String describe(BitSet indices) {
        return indices.stream()
                .mapToObj(index -> writes.get(index).toString())
                .collect(Collectors.joining(", "));
    }

    Key key() {
        return key;
    }

    public int writeCount() {
        return writes.size();
    }

    /**
     * Returns all deletes and their causal past, which is the most that a read without values can
     * cover.
     */
    public BitSet deletesWithCausalPast() {
        BitSet knownWrites = new BitSet();
        writes.stream()
                .filter(write -> write.value() instanceof Tombstone)
                .forEach(write -> addWithCausalPast(knownWrites, write));
        return knownWrites;
    }
}
