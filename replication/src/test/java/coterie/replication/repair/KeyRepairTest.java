package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.replication.ShardFixture;
import coterie.replication.replica.ReadReply;
import coterie.ring.Key;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.update.Merge;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyRepairTest {

    private static final Key KEY = ShardFixture.key(0);

    private final ShardFixture fixture = new ShardFixture(2, 8);

    @ParameterizedTest
    @CsvSource({"false, REPAIRED", "true, FAILED"})
    void keyIsRepairedOnlyIfThePeerStoresIt(boolean isRejected, KeyRepair.Outcome expected) {
        fixture.storeAll(fixture.n1(), List.of(KEY));
        fixture.rewriteMessagesFromN2(message ->
                isRejected && message instanceof PeerReply.Stored stored
                        ? new PeerReply.Refused(
                                stored.id(), stored.epoch(), PeerReply.Reason.OVERLOADED)
                        : message);

        assertRepairEnds(expected);
    }

    private void assertRepairEnds(KeyRepair.Outcome expected) {
        List<KeyRepair.Outcome> outcomes = new ArrayList<>();
        new KeyRepair(fixture.n1().newRepairContext(), KEY, ShardFixture.N2, outcomes::add).start();
        fixture.advanceMillis(1_000);
        assertThat(outcomes).containsExactly(expected);
    }

    @Test
    void replicasAreEqualOnlyIfTheirReplicaCountsAre() {
        assertRepairEnds(KeyRepair.Outcome.ABSENT);
        Siblings value = ShardFixture.siblingsWithCounter(1);
        fixture.n1()
                .engine()
                .update(KEY, new Merge(new ReplicatedRecord(value, 5), false), _ -> {});
        fixture.store(fixture.n2(), KEY, value);

        assertRepairEnds(KeyRepair.Outcome.REPAIRED);
        assertRepairEnds(KeyRepair.Outcome.ALREADY_EQUAL);
    }

    @Test
    void contradictoryRecordsAreNotRepaired() {
        fixture.store(fixture.n1(), KEY, ShardFixture.siblingsWithCounter(1));
        fixture.store(fixture.n2(), KEY, ShardFixture.siblingsWithCounter(1, Tombstone.TOMBSTONE));

        assertRepairEnds(KeyRepair.Outcome.FAILED);
        assertThat(fixture.count(Event.REPLICAS_DIVERGED)).isOne();
    }

    @Test
    void keyThatOnlyADamagedPeerHadIsNotTakenForAbsent() {
        fixture.rewriteMessagesFromN2(message ->
                message instanceof ReadReply read
                        ? new ReadReply(
                                read.id(), read.epoch(), read.record(), false, false, false, true)
                        : message);

        assertRepairEnds(KeyRepair.Outcome.FAILED);
    }
}
