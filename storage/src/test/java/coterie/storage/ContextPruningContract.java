package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.EngineProbe.delete;
import static coterie.storage.EngineProbe.key;
import static coterie.storage.EngineProbe.value;
import static coterie.storage.EngineProbe.write;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.storage.EngineHarness.Bounds;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.row.StoredRecord;
import coterie.storage.scan.TombstoneScan;
import coterie.storage.update.Change;
import coterie.storage.update.ExpectedVersion;
import coterie.storage.update.Merge;
import coterie.storage.update.Purge;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Contract tests for pruning long causal contexts, which every {@link StorageEngine} must pass. A
 * context entry is <em>prunable</em> if its actor has no current sibling.
 */
public abstract class ContextPruningContract {

    private static final Key KEY = key("k");

    private EngineHarness harness;
    private EngineProbe probe;

    /** Creates and opens an empty shard. */
    protected abstract EngineHarness open(Bounds bounds);

    @BeforeEach
    void openEngine() {
        harness = open(Bounds.GENEROUS);
        probe = new EngineProbe(harness);
    }

    @AfterEach
    void close() {
        harness.close();
    }

    private static Dot dot(int actor) {
        return new Dot(new Actor(actor, 1), 7);
    }

    /**
     * Returns a context with the given number of actors, and one value written by the last actor.
     */
    private static Siblings siblingsWithActorCount(int actors) {
        List<Dot> vector = new ArrayList<>();
        for (int actor = 1; actor <= actors; actor++) {
            vector.add(dot(actor));
        }
        return Siblings.of(
                CausalContext.of(vector, List.of()),
                List.of(new Sibling(dot(actors), 1_000, value("v"))));
    }

    private TombstoneScan.Entry mergeAndGetCandidate(int actors) {
        probe.store(KEY, new Merge(new ReplicatedRecord(siblingsWithActorCount(actors), 3), false));
        return onlyCandidate();
    }

    private TombstoneScan.Entry onlyCandidate() {
        List<TombstoneScan.Entry> entries = probe.tombstones(PARTITIONER.of(KEY), 10);
        assertThat(entries).hasSize(1);
        return entries.getFirst();
    }

    private void assertNoCandidates() {
        assertThat(probe.tombstones(PARTITIONER.of(KEY), 10)).isEmpty();
    }

    @Test
    void recordBecomesACandidateWhenPrunableEntriesExceedTheLimit() {
        probe.store(
                KEY,
                new Merge(
                        new ReplicatedRecord(
                                siblingsWithActorCount(Purge.MAX_RETAINED_PRUNABLE_ENTRIES + 1), 3),
                        false));
        assertNoCandidates();

        harness.setWallMillis(5_000);
        TombstoneScan.Entry candidate =
                mergeAndGetCandidate(Purge.MAX_RETAINED_PRUNABLE_ENTRIES + 2);

        assertThat(candidate.storedAtMillis()).isEqualTo(5_000);
        assertThat(candidate.prunableEntries().vector())
                .hasSize(Purge.MAX_RETAINED_PRUNABLE_ENTRIES + 1)
                .doesNotContain(dot(18));
        harness.crash();
        assertThat(onlyCandidate()).isEqualTo(candidate);
    }

    @Test
    void laterWritesDoNotChangeThePruningCandidate() {
        TombstoneScan.Entry first = mergeAndGetCandidate(20);
        harness.setWallMillis(9_000);
        probe.store(KEY, write(null, "w"));
        probe.store(KEY, write(probe.readExisting(KEY).siblings().context(), "x"));

        assertThat(onlyCandidate()).isEqualTo(first);
    }

    @Test
    void pruningRemovesTheEntriesAndTheCandidate() {
        TombstoneScan.Entry candidate = mergeAndGetCandidate(20);
        StoredRecord before = probe.readExisting(KEY);

        Change change =
                probe.apply(
                        KEY,
                        new Purge(ExpectedVersion.of(KEY, before), candidate.prunableEntries()));

        assertThat(change).isInstanceOf(Change.Store.class);
        StoredRecord after = probe.readExisting(KEY);
        assertThat(after.siblings().values()).isEqualTo(before.siblings().values());
        assertThat(after.siblings().context().vector()).containsExactly(dot(20));
        assertNoCandidates();
        harness.crash();
        assertThat(probe.readExisting(KEY)).isEqualTo(after);
        assertNoCandidates();
    }

    @Test
    void prunableEntriesRemainingAfterPruningBecomeANewCandidate() {
        TombstoneScan.Entry first = mergeAndGetCandidate(40);
        CausalContext firstTenEntries =
                CausalContext.of(first.prunableEntries().vector().subList(0, 10), List.of());

        probe.apply(
                KEY, new Purge(ExpectedVersion.of(KEY, probe.readExisting(KEY)), firstTenEntries));
        assertThat(onlyCandidate()).isEqualTo(first);
        probe.store(KEY, new Merge(new ReplicatedRecord(siblingsWithActorCount(80), 3), false));
        probe.apply(
                KEY,
                new Purge(
                        ExpectedVersion.of(KEY, probe.readExisting(KEY)), first.prunableEntries()));

        assertThat(onlyCandidate().commit()).isGreaterThan(first.commit());
        assertThat(
                        onlyCandidate()
                                .prunableEntries()
                                .commonEntries(first.prunableEntries())
                                .isEmpty())
                .isTrue();
    }

    @Test
    void entryIsNotPrunedWhenItsActorHasWrittenANewValue() {
        TombstoneScan.Entry candidate = mergeAndGetCandidate(20);
        Dot newDot = new Dot(new Actor(3, 1), 9);
        CausalContext context = siblingsWithActorCount(20).context().withAllUpTo(newDot);
        Siblings later =
                Siblings.of(context, List.of(new Sibling(newDot, 2_000, value("new value"))));
        probe.store(KEY, new Merge(new ReplicatedRecord(later, 3), false));

        probe.apply(
                KEY,
                new Purge(
                        ExpectedVersion.of(KEY, probe.readExisting(KEY)),
                        candidate.prunableEntries()));

        assertThat(probe.readExisting(KEY).siblings().context().covers(newDot)).isTrue();
        assertThat(probe.readExisting(KEY).siblings().values())
                .extracting(Sibling::dot)
                .containsExactly(newDot);
    }

    @Test
    void deletedRecordBecomesAPurgeCandidateInsteadOfBeingPruned() {
        mergeAndGetCandidate(20);
        probe.store(KEY, delete());

        assertThat(onlyCandidate().prunableEntries()).isEqualTo(CausalContext.EMPTY);
    }

    @Test
    void unverifiedRecordIsNotPruned() {
        TombstoneScan.Entry candidate = mergeAndGetCandidate(20);
        harness.corruptRecord(KEY);
        probe.store(KEY, new Merge(new ReplicatedRecord(siblingsWithActorCount(20), 3), false));

        Change change =
                probe.apply(
                        KEY,
                        new Purge(
                                ExpectedVersion.of(KEY, probe.readExisting(KEY)),
                                candidate.prunableEntries()));

        assertThat(change).isEqualTo(Change.VersionMismatch.VERSION_MISMATCH);
    }
}
