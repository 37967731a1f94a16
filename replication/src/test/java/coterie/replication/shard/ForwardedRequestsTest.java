package coterie.replication.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.testkit.Clock;
import coterie.replication.testkit.FakeEnvironment;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerReply.Reason;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.storage.testkit.VirtualTime;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

class ForwardedRequestsTest {

    private static final NodeId PEER = new NodeId("n2");

    private static final PeerReply FIRST =
            new PeerReply.Refused(1, new Epoch(3), Reason.OTHER_EPOCH);
    private static final PeerReply SECOND =
            new PeerReply.Refused(1, new Epoch(4), Reason.NOT_READY);

    private final VirtualTime time = new VirtualTime();
    private final FakeEnvironment clock = new FakeEnvironment(time);
    private final Map<Event, Integer> events = new EnumMap<>(Event.class);
    private final List<Long> carriedOut = new ArrayList<>();
    private final List<PeerReply> answers = new ArrayList<>();
    private final ForwardedRequests writes =
            new ForwardedRequests(
                    clock,
                    event -> events.merge(event, 1, Integer::sum),
                    ForwardedRequests.MAX_REMEMBERED);

    @Test
    void aDuplicateFindsTheFirstAnswer() {
        forward(1, listener -> listener.accept(FIRST));
        forward(1, listener -> listener.accept(SECOND));

        assertThat(carriedOut).containsExactly(1L);
        assertThat(answers).containsExactly(FIRST, FIRST);
        assertThat(events).containsExactly(Map.entry(Event.FORWARD_ANSWERED_AGAIN, 1));
    }

    @Test
    void aDuplicateOfAWriteInProgressWaitsForItsAnswer() {
        List<Consumer<PeerReply>> inProgress = new ArrayList<>();
        forward(1, inProgress::add);
        forward(1, inProgress::add);
        assertThat(answers).isEmpty();

        inProgress.getFirst().accept(FIRST);

        assertThat(answers).containsExactly(FIRST);
        assertThat(events).containsExactly(Map.entry(Event.FORWARD_JOINED, 1));
    }

    @Test
    void isRememberedForAMinuteAndNoLonger() {
        clock.setClock(Long.MAX_VALUE - 5, Clock.RIGHT);
        forward(1, listener -> listener.accept(FIRST));
        time.advance(ForwardedRequests.REMEMBERED_NANOS - 1);
        forward(1, listener -> listener.accept(FIRST));
        assertThat(carriedOut).containsExactly(1L);

        time.advance(1);
        forward(1, listener -> listener.accept(FIRST));
        assertThat(carriedOut).containsExactly(1L, 1L);
    }

    @Test
    void pastItsBoundTheOldestIsForgottenEarly() {
        for (long id = 0; id < ForwardedRequests.MAX_REMEMBERED; id++) {
            forward(id, listener -> listener.accept(FIRST));
        }
        assertThat(events).isEmpty();

        forward(ForwardedRequests.MAX_REMEMBERED, listener -> listener.accept(FIRST));

        assertThat(events).containsExactly(Map.entry(Event.FORWARD_FORGOTTEN, 1));
    }

    private void forward(long id, Consumer<Consumer<PeerReply>> write) {
        writes.once(
                PEER,
                id,
                listener -> {
                    carriedOut.add(id);
                    write.accept(listener);
                },
                answers::add);
    }
}
