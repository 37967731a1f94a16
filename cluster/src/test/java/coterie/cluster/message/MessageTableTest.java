package coterie.cluster.message;

import static coterie.cluster.message.MessageTable.row;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.message.MessageTable.Row;
import coterie.cluster.message.PeerRequest.Probe;
import coterie.cluster.message.PeerRequest.Read;
import coterie.cluster.message.RepairRequest.TreeNode;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MessageTableTest {

    private static final Row<Read> READ = row(1, Read.class, Read::decode);

    private static Stream<Integer> kindsOf(Class<?> type) {
        return type.isSealed()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(MessageTableTest::kindsOf)
                : Stream.of(MessageTable.ALL.rowOf(type).kind());
    }

    @Test
    void everyMessageHasAKindOtherThanTheHeartbeats() {
        assertThat(kindsOf(Message.class)).isNotEmpty().doesNotContain(0);
    }

    @Test
    void kindTellsARequestFromAReply() {
        assertThat(kindsOf(PeerRequest.class))
                .allMatch(kind -> kind < MessageCodec.FIRST_REPLY_KIND);
        assertThat(kindsOf(PeerReply.class))
                .allMatch(kind -> kind >= MessageCodec.FIRST_REPLY_KIND);
    }

    @Test
    void rejectsDuplicateKind() {
        Row<?> probe = row(1, Probe.class, Probe::decode);
        Row<?> extended = row(2, TreeNode.class, TreeNode::decode, 1, TreeNode::isSplit);

        assertThatThrownBy(() -> new MessageTable(READ, probe)).hasMessageContaining("kind 0x1");
        assertThatThrownBy(() -> new MessageTable(READ, extended)).hasMessageContaining("kind 0x1");
    }

    @Test
    void rejectsDuplicateClass() {
        assertThatThrownBy(() -> new MessageTable(READ, row(2, Read.class, Read::decode)))
                .hasMessageContaining(Read.class.getName());
    }
}
