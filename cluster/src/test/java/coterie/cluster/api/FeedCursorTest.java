package coterie.cluster.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.property.Fuzz;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.scan.ChangeFilter;
import coterie.storage.scan.ChangePosition;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the encoding of feed cursors and feed messages, with valid and corrupt input. */
@Tag("fuzzing")
class FeedCursorTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final ChangeFilter FILTER = new ChangeFilter("b", false, new byte[] {1}, 0, 8);
    private static final ChangePosition POSITION = new ChangePosition(-7, 300);
    private static final FeedCursor CURSOR =
            new FeedCursor(
                    5,
                    6,
                    new TreeMap<>(Map.of(N1, 256, new NodeId("n2"), 1)),
                    new TreeMap<>(Map.of(new FeedCursor.ShardId(N1, 255), POSITION)));

    @Test
    void aCursorIsValidOnlyForItsFilter() throws MalformedException {
        String text = CURSOR.encode(FILTER);
        assertThat(FeedCursor.decode(text, FILTER)).isEqualTo(CURSOR);
        for (ChangeFilter other :
                List.of(
                        new ChangeFilter("c", false, new byte[] {1}, 0, 8),
                        new ChangeFilter("b", true, new byte[] {1}, 0, 8),
                        new ChangeFilter("b", false, new byte[0], 0, 8),
                        new ChangeFilter("b", false, new byte[] {1}, 0, 4))) {
            assertThatThrownBy(() -> FeedCursor.decode(text, other))
                    .isInstanceOf(MalformedException.class);
        }
    }

    @Test
    void corruptCursorsAreRejectedEvenWithAValidChecksum() {
        String text = CURSOR.encode(FILTER);
        Fuzz.texts(
                List.of(text),
                mutated -> assertThat(FeedCursor.decode(mutated, FILTER)).isEqualTo(CURSOR),
                MalformedException.class);
        byte[] bytes = Base64.getUrlDecoder().decode(text);
        Fuzz.bytes(
                _ -> Arrays.copyOfRange(bytes, 1, bytes.length - Integer.BYTES),
                body -> FeedCursor.decode(new Input(body)).encode(FILTER),
                MalformedException.class,
                IllegalArgumentException.class);
    }

    @Test
    void restoringClusterChangesFeedIds() {
        ClusterMetadata state =
                ClusterMetadata.initial(Ring.initial(List.of(Member.of(N1)), 2))
                        .apply(
                                new Command.SetBucket(
                                        "b", BucketProperties.DEFAULT.withFeed(1_000, 7)))
                        .state();
        assertThat(
                        state.apply(new Command.NewGeneration(new Epoch(1_000)))
                                .state()
                                .bucket("b")
                                .feedId())
                .isNotIn(0L, 7L);
    }
}
