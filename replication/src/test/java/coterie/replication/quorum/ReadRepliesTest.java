package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.replica.ReadReply;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.row.ReplicatedRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadRepliesTest {

    private static final Target A = Target.primary(new NodeId("a"));
    private static final Target B = Target.primary(new NodeId("b"));
    private static final Siblings OLD = withWrite(Siblings.NONE, 1);
    private static final Siblings NEW = withWrite(OLD, 2);

    private final ReadReplies replies = new ReadReplies();

    private static Siblings withWrite(Siblings before, long counter) {
        Dot dot = new Dot(new Actor(7, 1), counter);
        return before.write(before.context(), new Sibling(dot, 0, Tombstone.TOMBSTONE));
    }

    private void add(Target from, Siblings siblings) {
        replies.add(from, new ReadReply(1, new Epoch(1), new ReplicatedRecord(siblings, 3), true));
    }

    @Test
    void mergesRepliesAndIdentifiesStalePrimaries() {
        add(A, OLD);
        add(B, NEW);
        add(new Target(new NodeId("d"), new NodeId("c")), OLD);
        assertThat(replies.merged()).isEqualTo(NEW);
        assertThat(replies.replicaCount()).isEqualTo(3);
        assertThat(replies.stalePrimaries(NEW)).containsExactly(A.node());
        assertThat(replies.upToDatePrimaries(NEW)).containsExactly(B.node());

        replies.markRepaired(A.node(), NEW);
        assertThat(replies.stalePrimaries(NEW)).isEmpty();
    }

    @Test
    void contradictoryReplyThrowsAndIsNotMerged() {
        Dot dot = new Dot(new Actor(7, 1), 2);
        Siblings forged = Siblings.of(CausalContext.of(List.of(dot), List.of()), List.of());
        add(A, NEW);
        assertThatThrownBy(() -> add(B, forged)).isInstanceOf(DivergedException.class);
        assertThat(replies.merged()).isEqualTo(NEW);
        assertThat(replies.upToDatePrimaries(NEW)).containsExactly(A.node());
    }
}
