package coterie.replication.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.row.RecordLookup;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests a handover whose scan is rejected by an overloaded storage engine. */
class HandoverScanTest {

    @Test
    void handoverRetriesItsScanUntilTheEngineIsNoLongerOverloaded() {
        ShardFixture fixture = new ShardFixture(2, 32);
        Key key =
                IntStream.range(0, 10_000)
                        .mapToObj(ShardFixture::key)
                        .filter(candidate ->
                                primaries(fixture, candidate)
                                        .equals(List.of(ShardFixture.N2, ShardFixture.N1)))
                        .findFirst()
                        .orElseThrow();
        fixture.n1()
                .engine()
                .update(
                        key,
                        new Merge(
                                new ReplicatedRecord(ShardFixture.siblingsWithCounter(1), 1),
                                false),
                        _ -> {});
        fixture.advanceMillis(20);
        List<Boolean> results = new ArrayList<>();
        fixture.setEngineCallFilter(name -> !name.equals("Scan"));
        Handover handover =
                new Handover(
                        fixture.n1().context(),
                        fixture.n1().corruptRecords(),
                        fixture.ring().partitioner().of(key),
                        true);
        handover.attempt(results::add);
        fixture.advanceMillis(1_000);
        fixture.setEngineCallFilter(_ -> true);
        assertThat(results).isEmpty();

        fixture.advanceMillis(2_000);

        assertThat(results).containsExactly(true);
        assertThat(readLocal(fixture.n1(), fixture, key)).isInstanceOf(RecordLookup.Missing.class);
        assertThat(readLocal(fixture.n2(), fixture, key)).isInstanceOf(RecordLookup.Found.class);
    }

    private static List<NodeId> primaries(ShardFixture fixture, Key key) {
        return fixture.ring().preferenceList(fixture.ring().partitioner().of(key), 2).primaries();
    }

    private static RecordLookup readLocal(
            ShardFixture.FixtureNode node, ShardFixture fixture, Key key) {
        List<RecordLookup> lookups = new ArrayList<>();
        node.engine().read(key, lookups::add);
        fixture.advanceMillis(20);
        return lookups.getFirst();
    }
}
