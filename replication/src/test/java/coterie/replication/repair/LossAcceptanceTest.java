package coterie.replication.repair;

import static coterie.replication.ShardFixture.N2;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.metadata.Command;
import coterie.cluster.shard.Claim;
import coterie.replication.LoneShard;
import coterie.replication.repair.AcceptLoss.LossAccepted;
import coterie.replication.repair.LossAcceptance.Result;
import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import coterie.storage.row.LossMarker;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Follows each field of {@link AcceptLoss} and {@link LossAccepted} to its effect. */
class LossAcceptanceTest {

    private final LoneShard n1 = new LoneShard(2);
    private final List<Result> results = new ArrayList<>();

    private void start(@Nullable String bucket) {
        LossAcceptance.start(n1.context, bucket, 2_000_000_000L, results::add);
        n1.settle();
    }

    private void replyWithoutLoss(int shardCount) {
        n1.reply(N2, (id, epoch) -> new LossAccepted(id, epoch, shardCount, false, false, false));
    }

    @Test
    void everyShardOfAMemberIsAskedOnce() {
        start("dropped");
        replyWithoutLoss(3);
        replyWithoutLoss(3);
        assertThat(results).isEmpty();
        replyWithoutLoss(3);

        assertThat(results).containsExactly(Result.NO_LOSS);
        assertThat(n1.fixture.sentTo(N2, AcceptLoss.class))
                .allMatch(request -> "dropped".equals(request.bucket()))
                .extracting(request -> new ShardMap(3).shardOf(request.partition()))
                .containsExactlyInAnyOrder(0, 1, 2);
    }

    @Test
    void memberThatRejectsDoesNotDelayTheResult() {
        start(null);
        n1.reject(N2, Reason.OVERLOADED);

        assertThat(results).containsExactly(Result.NO_LOSS);
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, false, NO_LOSS",
        "true, false, false, ACCEPTED",
        "true, true, false, STRONG_KEYS_REMAIN",
        "false, false, true, STRONG_KEYS_REMAIN",
        "true, false, true, ACCEPTED"
    })
    void theReplyOfAnyShardDecidesTheResult(
            boolean hadLoss, boolean hasLostStrongKeys, boolean lacksStrongKeys, Result result) {
        n1.apply(new Command.SetStrongCopies(3));
        n1.apply(new Command.SetDisk(N2, 7));

        start(null);
        n1.reply(
                N2,
                (id, epoch) ->
                        new LossAccepted(
                                id, epoch, 2, hadLoss, hasLostStrongKeys, lacksStrongKeys));
        replyWithoutLoss(2);

        assertThat(results).containsExactly(result);
    }

    @Test
    void shardWithALossThatTheLogLacksRefusesTheAcceptance() {
        PartitionId partition = n1.partitionOf(n1.keyAt(0));
        n1.mark(LossMarker.upTo(3, partition));

        PeerReply reply = n1.serve(new AcceptLoss(1, n1.context.epoch(), partition, "dropped"));

        assertThat(reply).isEqualTo(new PeerReply.Refused(1, n1.context.epoch(), Reason.DATA_LOST));
        assertThat(n1.context.trust().claimFor(partition, "dropped")).isEqualTo(Claim.LOST);
    }
}
