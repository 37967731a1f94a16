package coterie.benchmarks.peers;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.load.Answer;
import coterie.benchmarks.load.Operation;
import coterie.benchmarks.load.Protocol;
import coterie.benchmarks.load.Values;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * A rejection or an absent value must never count as another store's success, however its bytes are
 * cut.
 */
class ConversationsTest {
    private static final Values VALUES = new Values(100, new SplittableRandom(1));
    private static final String VALUE = "v".repeat(VALUES.length());
    private static final Operation READ = Operation.read(1);
    private static final Operation WRITE = Operation.write(1, null);

    private static void answers(
            Protocol.Conversation conversation, Operation operation, String said, int status)
            throws IOException {
        byte[] bytes = said.getBytes(ISO_8859_1);
        for (int cut = 0; cut < bytes.length; cut++) {
            conversation.encode(operation, ByteBuffer.allocate(1_024));
            assertThat(conversation.decode(ByteBuffer.wrap(bytes, 0, cut))).isNull();
            assertThat(conversation.decode(ByteBuffer.wrap(bytes, cut, bytes.length - cut)))
                    .extracting(Answer::status)
                    .isEqualTo(status);
        }
    }

    @Test
    void redisHasWrittenOnceAReplicaHas() throws IOException {
        RespConversation redis = new RespConversation(VALUES);
        answers(redis, READ, "$100\r\n" + VALUE + "\r\n", 200);
        answers(redis, READ, "$-1\r\n", 404);
        answers(redis, WRITE, "+OK\r\n:2\r\n", 204);
        answers(redis, WRITE, "+OK\r\n:0\r\n", 503);
    }

    @Test
    void etcdHasAnsweredOnceItsTrailersFollowAMessage() throws IOException {
        GrpcConversation etcd = new GrpcConversation(VALUES);
        String trailers = "\0\0\0\1\5\0\0\0\1";
        String empty = "\0\0\5\0\0\0\0\0\1xxxxx" + trailers;
        answers(etcd, READ, "\0\0\151\0\0\0\0\0\1xxxxx" + VALUE + trailers, 200);
        answers(etcd, READ, empty, 404);
        answers(etcd, WRITE, empty, 204);
        answers(etcd, WRITE, trailers, 503);
    }

    @Test
    void cassandraHasFailedWhereItSendsAnError() throws IOException {
        CqlConversation cassandra =
                new CqlConversation(
                        VALUES,
                        new CqlConversation.Statements(
                                ByteBuffer.allocate(2), ByteBuffer.allocate(2)));
        String empty = "\204\0\0\0\10\0\0\0\4xxxx";
        answers(cassandra, READ, "\204\0\0\0\10\0\0\0\150xxxx" + VALUE, 200);
        answers(cassandra, READ, empty, 404);
        answers(cassandra, WRITE, empty, 204);
        answers(cassandra, WRITE, "\204\0\0\0\0\0\0\0\4xxxx", 503);
    }
}
