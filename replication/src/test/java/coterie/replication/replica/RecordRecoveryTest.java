package coterie.replication.replica;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.PeerReply;
import coterie.cluster.settings.NodeSettings;
import coterie.cluster.shard.RecordMemoryPressure;
import coterie.replication.ShardFixture;
import coterie.ring.Key;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.version.Content;
import org.junit.jupiter.api.Test;

/** Tests the recovery of a corrupt record when it cannot succeed immediately. */
class RecordRecoveryTest {

    private static final long RETRY_DELAY_MILLIS = RecordRecovery.RETRY_DELAY_NANOS / 1_000_000;

    @Test
    void failedRecoveryIsNotRetriedBeforeTheRetryDelay() {
        ShardFixture fixture = new ShardFixture(3, 8);
        Key key = ShardFixture.key(1);
        fixture.store(fixture.n1(), key, ShardFixture.siblingsWithCounter(1));
        // Flushes the commit log to the tables, where the record can be corrupted.
        fixture.restartN1();
        assertThat(fixture.diskOfN1().corrupt(fixture.ring().partitioner().of(key), key)).isTrue();
        fixture.rewriteMessagesFromN2(message ->
                message instanceof ReadReply reply
                        ? new PeerReply.Refused(
                                reply.id(), ShardFixture.EPOCH, PeerReply.Reason.OVERLOADED)
                        : message);

        readOnFirstNode(fixture, key, 10);
        assertThat(fixture.sentTo(ShardFixture.N2, ReplicaRead.class)).hasSize(1);
        fixture.advanceMillis(RETRY_DELAY_MILLIS);
        readOnFirstNode(fixture, key, 1);
        assertThat(fixture.sentTo(ShardFixture.N2, ReplicaRead.class)).hasSize(2);
    }

    private static void readOnFirstNode(ShardFixture fixture, Key key, int times) {
        for (int i = 0; i < times; i++) {
            fixture.n1()
                    .shard()
                    .serve(
                            ShardFixture.N2,
                            ReplicaRead.requiringFullVerification(i + 1, ShardFixture.EPOCH, key));
            fixture.advanceMillis(20);
        }
    }

    @Test
    void largeRecordIsRecoveredOnlyWhenMemoryIsAvailable() {
        ShardFixture fixture = new ShardFixture(2, 8);
        Key key = ShardFixture.key(1);
        Content large = new Content("t", new byte[1 << 20]);
        fixture.n2()
                .engine()
                .update(
                        key,
                        new CoordinatedWrite(
                                null, large, 0, 2, NodeSettings.DEFAULT.siblingLimits()),
                        _ -> {});
        fixture.store(fixture.n1(), key, ShardFixture.siblingsWithCounter(1));
        fixture.restartN1();
        assertThat(fixture.diskOfN1().corrupt(fixture.ring().partitioner().of(key), key)).isTrue();
        Runnable releaseMemory = RecordMemoryPressure.exhaust(fixture.n1().node());

        readOnFirstNode(fixture, key, 3);
        assertThat(fixture.count(Event.KEY_VERIFIED)).isZero();

        releaseMemory.run();
        fixture.advanceMillis(RETRY_DELAY_MILLIS);
        readOnFirstNode(fixture, key, 3);
        assertThat(fixture.count(Event.KEY_VERIFIED)).isPositive();
    }
}
