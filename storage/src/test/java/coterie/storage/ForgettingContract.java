package coterie.storage;

import static coterie.storage.EngineHarness.PARTITIONER;
import static coterie.storage.EngineProbe.delete;
import static coterie.storage.EngineProbe.key;
import static coterie.storage.EngineProbe.value;
import static coterie.storage.EngineProbe.write;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Key;
import coterie.storage.EngineHarness.Bounds;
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

/** What every {@link StorageEngine} promises of contexts that have grown long. */
public abstract class ForgettingContract {

    private static final Key KEY = key("k");

    private EngineHarness harness;
    private EngineProbe probe;

    /** Makes an empty shard and opens it. */
    protected abstract EngineHarness open(Bounds bounds);

    @BeforeEach
    void openWide() {
        harness = open(Bounds.WIDE);
        probe = new EngineProbe(harness);
    }

    @AfterEach
    void close() {
        harness.close();
    }

    private static Dot dot(int actor) {
        return new Dot(new Actor(actor, 1), 7);
    }

    /** A context of so many actors, of which the last alone has a value. */
    private static Siblings siblings(int actors) {
        List<Dot> vector = new ArrayList<>();
        for (int actor = 1; actor <= actors; actor++) {
            vector.add(dot(actor));
        }
        return Siblings.of(
                CausalContext.of(vector, List.of()),
                List.of(new Sibling(dot(actors), 1_000, value("v"))));
    }

    private TombstoneScan.Entry merged(int actors) {
        probe.store(KEY, new Merge(new SharedRecord(siblings(actors), 3), false));
        return listed();
    }

    private TombstoneScan.Entry listed() {
        List<TombstoneScan.Entry> entries = probe.tombstones(PARTITIONER.of(KEY), 10);
        assertThat(entries).hasSize(1);
        return entries.getFirst();
    }

    private void assertNothingListed() {
        assertThat(probe.tombstones(PARTITIONER.of(KEY), 10)).isEmpty();
    }

    @Test
    void aContextIsListedFromTheFirstIdleEntryThatIsTooMany() {
        probe.store(KEY, new Merge(new SharedRecord(siblings(Purge.KEPT_IDLE + 1), 3), false));
        assertNothingListed();

        harness.wallMillis(5_000);
        TombstoneScan.Entry listed = merged(Purge.KEPT_IDLE + 2);

        assertThat(listed.storedAtMillis()).isEqualTo(5_000);
        assertThat(listed.idle().vector()).hasSize(Purge.KEPT_IDLE + 1).doesNotContain(dot(18));
        harness.crash();
        assertThat(listed()).isEqualTo(listed);
    }

    @Test
    void laterWritesLeaveWhatIsListedAsItWas() {
        TombstoneScan.Entry first = merged(20);
        harness.wallMillis(9_000);
        probe.store(KEY, write(null, "w"));
        probe.store(KEY, write(probe.found(KEY).siblings().context(), "x"));

        assertThat(listed()).isEqualTo(first);
    }

    @Test
    void whatIsForgottenGoesFromTheContextAndFromTheList() {
        TombstoneScan.Entry listed = merged(20);
        StoredRecord before = probe.found(KEY);

        Change change =
                probe.change(KEY, new Purge(ExpectedVersion.of(KEY, before), listed.idle()));

        assertThat(change).isInstanceOf(Change.Store.class);
        StoredRecord after = probe.found(KEY);
        assertThat(after.siblings().values()).isEqualTo(before.siblings().values());
        assertThat(after.siblings().context().vector()).containsExactly(dot(20));
        assertNothingListed();
        harness.crash();
        assertThat(probe.found(KEY)).isEqualTo(after);
        assertNothingListed();
    }

    @Test
    void whatIsLeftIsListedAnewWithTheCommitOfNow() {
        TombstoneScan.Entry first = merged(40);
        CausalContext some = CausalContext.of(first.idle().vector().subList(0, 10), List.of());

        probe.change(KEY, new Purge(ExpectedVersion.of(KEY, probe.found(KEY)), some));
        assertThat(listed()).isEqualTo(first);
        probe.store(KEY, new Merge(new SharedRecord(siblings(80), 3), false));
        probe.change(KEY, new Purge(ExpectedVersion.of(KEY, probe.found(KEY)), first.idle()));

        assertThat(listed().commit()).isGreaterThan(first.commit());
        assertThat(listed().idle().common(first.idle()).isEmpty()).isTrue();
    }

    @Test
    void anEntryWhoseActorHasAValueAgainStays() {
        TombstoneScan.Entry listed = merged(20);
        Dot again = new Dot(new Actor(3, 1), 9);
        CausalContext context = siblings(20).context().withVector(again);
        Siblings later = Siblings.of(context, List.of(new Sibling(again, 2_000, value("again"))));
        probe.store(KEY, new Merge(new SharedRecord(later, 3), false));

        probe.change(KEY, new Purge(ExpectedVersion.of(KEY, probe.found(KEY)), listed.idle()));

        assertThat(probe.found(KEY).siblings().context().covers(again)).isTrue();
        assertThat(probe.found(KEY).siblings().values())
                .extracting(Sibling::dot)
                .containsExactly(again);
    }

    @Test
    void aRecordThatIsDeletedIsListedToGoWhole() {
        merged(20);
        probe.store(KEY, delete());

        assertThat(listed().idle()).isEqualTo(CausalContext.EMPTY);
    }

    @Test
    void aRecordThatIsNotVerifiedForgetsNothing() {
        TombstoneScan.Entry listed = merged(20);
        harness.damage(KEY);
        probe.store(KEY, new Merge(new SharedRecord(siblings(20), 3), false));

        Change change =
                probe.change(
                        KEY, new Purge(ExpectedVersion.of(KEY, probe.found(KEY)), listed.idle()));

        assertThat(change).isEqualTo(Change.Differs.DIFFERS);
    }
}
