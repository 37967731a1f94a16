package coterie.replication.repair.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.storage.Merge;
import coterie.storage.RecordLookup;
import coterie.storage.SharedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A handover of a partition whose engine leaves a scan unanswered. */
class HandoverScanTest {

    @Test
    void findsNothingOutWhereTheEngineHasTooMuchToDoAndGoesOnLater() {
        ShardFixture stage = new ShardFixture(2, 32);
        Key key =
                IntStream.range(0, 10_000)
                        .mapToObj(ShardFixture::key)
                        .filter(one ->
                                primaries(stage, one)
                                        .equals(List.of(ShardFixture.TWO, ShardFixture.ONE)))
                        .findFirst()
                        .orElseThrow();
        stage.one()
                .engine()
                .update(
                        key,
                        new Merge(new SharedRecord(ShardFixture.written(1), 1), false),
                        _ -> {});
        stage.pass(20);
        List<Boolean> nothingLeft = new ArrayList<>();
        stage.engineHears(name -> !name.equals("Scan"));
        Handover handover =
                new Handover(
                        stage.one().context(),
                        stage.one().completeness(),
                        stage.ring().partitioner().of(key),
                        true);
        handover.attempt(nothingLeft::add);
        stage.pass(1_000);
        stage.engineHears(_ -> true);
        assertThat(nothingLeft).isEmpty();

        stage.pass(2_000);

        assertThat(nothingLeft).containsExactly(true);
        assertThat(held(stage.one(), stage, key)).isInstanceOf(RecordLookup.Missing.class);
        assertThat(held(stage.two(), stage, key)).isInstanceOf(RecordLookup.Found.class);
    }

    private static List<NodeId> primaries(ShardFixture stage, Key key) {
        return stage.ring().preferenceList(stage.ring().partitioner().of(key), 2).primaries();
    }

    private static RecordLookup held(ShardFixture.Actors at, ShardFixture stage, Key key) {
        List<RecordLookup> heard = new ArrayList<>();
        at.engine().read(key, heard::add);
        stage.pass(20);
        return heard.getFirst();
    }
}
