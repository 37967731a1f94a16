package coterie.node.messages;

import static coterie.cluster.message.MessageTable.row;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.MessageTable;
import coterie.cluster.message.MessageTable.Row;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.message.PeerRequest.Probe;
import coterie.node.PeerProtocols;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.repair.RepairRequest.TreeNode;
import coterie.replication.replica.ReplicaRead;
import coterie.ring.Epoch;
import coterie.storage.binary.Output;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class MessageTableTest {

    private static Stream<Integer> kindsOf(Class<?> type) {
        return PeerProtocols.CODEC.rows().stream()
                .filter(row -> type.isAssignableFrom(row.type()))
                .map(Row::kind);
    }

    @Test
    void everyMessageOfAProtocolHasAKindOtherThanTheHeartbeats() {
        List<Class<?>> registered =
                PeerProtocols.CODEC.rows().stream().<Class<?>>map(Row::type).toList();

        assertThat(registered.stream().flatMap(MessageTableTest::neighboursOf))
                .allMatch(registered::contains);
        assertThat(kindsOf(Message.class)).isNotEmpty().doesNotContain(0);
    }

    /** The messages that are declared in the same file. */
    private static Stream<Class<?>> neighboursOf(Class<?> type) {
        return Stream.of(type.getNestHost().getNestMembers())
                .filter(member -> member.isRecord() && Message.class.isAssignableFrom(member));
    }

    @Test
    void kindTellsARequestFromAReply() {
        assertThat(kindsOf(PeerRequest.class))
                .allMatch(kind -> kind < MessageCodec.FIRST_REPLY_KIND);
        assertThat(kindsOf(PeerReply.class))
                .allMatch(kind -> kind >= MessageCodec.FIRST_REPLY_KIND);
    }

    /** The compiler cannot check this, because each protocol declares its own messages. */
    @Test
    void everyMessageHasAHandler() {
        Map<Class<?>, Message> examples = new HashMap<>();
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < 5_000; i++) {
            Message message = MessageExamples.ALL.generate(random.split());
            examples.putIfAbsent(message.getClass(), message);
        }
        assertThat(examples).hasSameSizeAs(PeerProtocols.CODEC.rows());

        for (Message example : examples.values()) {
            ScriptedCluster cluster = new ScriptedCluster(2, 1);
            Throwable thrown =
                    catchThrowable(() -> {
                        cluster.node("n1")
                                .peerListener()
                                .onMessage(ScriptedCluster.id("n2"), inFirstEpoch(example));
                        cluster.advanceMillis(1);
                    });
            // A random field, such as a partition, may be invalid in this cluster.
            assertThat(String.valueOf(thrown)).doesNotContain("no handler");
        }
    }

    /** A request from another epoch would not reach its handler. */
    private static Message inFirstEpoch(Message message) {
        byte[] bytes = PeerProtocols.CODEC.toBytes(message);
        Output epoch = new Output();
        epoch.u64(Epoch.FIRST.value());
        System.arraycopy(epoch.toBytes(), 0, bytes, 1 + Long.BYTES, Long.BYTES);
        return PeerProtocols.CODEC.fromBytes(bytes);
    }

    @Test
    void rejectsDuplicateKind() {
        Row<?> read = row(0x09, ReplicaRead.class, (_, _, _) -> null);
        Row<?> extended =
                row(
                        1,
                        TreeNode.class,
                        (id, epoch, _, _) -> {
                            throw new AssertionError();
                        },
                        0x09,
                        _ -> true);

        for (Row<?> row : List.of(read, extended)) {
            assertThatThrownBy(() -> new MessageCodec(MessageTable.of(row)))
                    .hasMessageContaining("kind 0x9");
        }
    }

    @Test
    void rejectsDuplicateClass() {
        assertThatThrownBy(() ->
                        new MessageCodec(MessageTable.of(row(2, Probe.class, (_, _, _) -> null))))
                .hasMessageContaining(Probe.class.getName());
    }
}
