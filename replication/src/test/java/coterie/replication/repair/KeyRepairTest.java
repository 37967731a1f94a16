package coterie.replication.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.ShardFixture;
import coterie.replication.transport.message.PeerReply;
import coterie.ring.Key;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyRepairTest {

    private final ShardFixture fixture = new ShardFixture(2, 8);

    @ParameterizedTest
    @CsvSource({"false, REPAIRED", "true, FAILED"})
    void keyIsRepairedOnlyIfThePeerStoresIt(boolean isRejected, KeyRepair.Outcome expected) {
        Key key = ShardFixture.key(0);
        fixture.storeAll(fixture.n1(), List.of(key));
        fixture.rewriteMessagesFromN2(message ->
                isRejected && message instanceof PeerReply.Stored stored
                        ? new PeerReply.Refused(
                                stored.id(), stored.epoch(), PeerReply.Reason.OVERLOADED)
                        : message);
        List<KeyRepair.Outcome> outcomes = new ArrayList<>();

        new KeyRepair(fixture.n1().newRepairContext(), key, ShardFixture.N2, outcomes::add).start();
        fixture.advanceMillis(1_000);

        assertThat(outcomes).containsExactly(expected);
    }
}
