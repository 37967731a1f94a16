package coterie.replication.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.replication.transport.message.PeerReply;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.Target;
import coterie.storage.SharedRecord;
import coterie.storage.version.Actor;
import coterie.storage.version.CausalContext;
import coterie.storage.version.DivergedException;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import coterie.storage.version.Tombstone;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepliesTest {

    private static final Target A = Target.primary(new NodeId("a"));
    private static final Target B = Target.primary(new NodeId("b"));
    private static final Siblings OLD = written(Siblings.NONE, 1);
    private static final Siblings NEW = written(OLD, 2);

    private final Replies replies = new Replies();

    private static Siblings written(Siblings before, long counter) {
        Dot dot = new Dot(new Actor(7, 1), counter);
        return before.write(before.context(), new Sibling(dot, 0, Tombstone.TOMBSTONE));
    }

    private void add(Target from, Siblings siblings) {
        replies.add(
                from,
                new PeerReply.ReadReply(1, new Epoch(1), new SharedRecord(siblings, 3), true));
    }

    @Test
    void mergesWhatTheySayAndNamesThePrimariesThatAreBehind() {
        add(A, OLD);
        add(B, NEW);
        add(new Target(new NodeId("d"), new NodeId("c")), OLD);
        assertThat(replies.merged()).isEqualTo(NEW);
        assertThat(replies.copies()).isEqualTo(3);
        assertThat(replies.behind(NEW)).containsExactly(A.node());
        assertThat(replies.holdersOf(NEW)).containsExactly(B.node());

        replies.repaired(A.node(), NEW);
        assertThat(replies.behind(NEW)).isEmpty();
    }

    @Test
    void aReplyThatContradictsAnotherIsRaisedAndNotTaken() {
        Dot dot = new Dot(new Actor(7, 1), 2);
        Siblings forged = Siblings.of(CausalContext.of(List.of(dot), List.of()), List.of());
        add(A, NEW);
        assertThatThrownBy(() -> add(B, forged)).isInstanceOf(DivergedException.class);
        assertThat(replies.merged()).isEqualTo(NEW);
        assertThat(replies.holdersOf(NEW)).containsExactly(A.node());
    }
}
