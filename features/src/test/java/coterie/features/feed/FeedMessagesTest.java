package coterie.features.feed;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.message.Message;
import coterie.cluster.message.MessageCodec;
import coterie.ring.Epoch;
import coterie.ring.Key;
import coterie.ring.property.Fuzz;
import coterie.ring.property.Gen;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.row.Stamp;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangePosition;
import coterie.storage.scan.ChangeScan;
import coterie.storage.scan.StampScan;
import coterie.storage.version.CausalContext;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("fuzzing")
class FeedMessagesTest {

    private static final MessageCodec CODEC = new MessageCodec(FeedPeerRequest.messages());
    private static final Key KEY = Key.of("b", new byte[] {1});
    private static final ChangeFilter FILTER = new ChangeFilter("b", false, new byte[] {1}, 0, 8);
    private static final ChangePosition POSITION = new ChangePosition(-7, 300);

    private static byte[] encode(Message message) {
        Output out = new Output();
        CODEC.encode(message, out);
        return out.toBytes();
    }

    @Test
    void messagesRoundTripAndCorruptMessagesAreDecodedOrRejected() throws MalformedException {
        Stamp stamp = new Stamp(1, -2, 3);
        FeedPeerRequest.Changes changes =
                new FeedPeerRequest.Changes(
                        1, Epoch.FIRST, 255, new ChangeScan(FILTER, 5, POSITION, 9));
        List<byte[]> encodedMessages =
                Stream.<Message>of(
                                changes,
                                new FeedPeerRequest.AwaitChanges(changes, 50),
                                new FeedPeerRequest.Stamps(
                                        1,
                                        Epoch.FIRST,
                                        3,
                                        new StampScan(true, POSITION, List.of(KEY))),
                                new FeedPeerRequest.Watch(1, Epoch.FIRST, KEY, true, stamp, 50),
                                new FeedPeerRequest.StampsReply(1, Epoch.FIRST, List.of(stamp)),
                                new FeedPeerRequest.ChangePage(
                                        1,
                                        Epoch.FIRST,
                                        256,
                                        true,
                                        new ChangeScan.Result(
                                                POSITION,
                                                List.of(
                                                        new ChangeScan.Entry(
                                                                301,
                                                                KEY,
                                                                stamp,
                                                                CausalContext.EMPTY)),
                                                302,
                                                false,
                                                true)))
                        .map(FeedMessagesTest::encode)
                        .toList();
        for (byte[] bytes : encodedMessages) {
            assertThat(
                            encode(
                                    ((MessageCodec.KnownMessage)
                                                    CODEC.decode(bytes, 0, bytes.length))
                                            .message()))
                    .isEqualTo(bytes);
        }
        Fuzz.bytes(
                Gen.oneOf(encodedMessages),
                bytes -> CODEC.decode(bytes, 0, bytes.length),
                MalformedException.class);
    }
}
