package coterie.cluster.shard;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.cluster.message.MessageCodec;
import coterie.cluster.message.PeerReply;
import coterie.cluster.message.PeerReply.Reason;
import coterie.cluster.message.PeerRequest;
import coterie.cluster.testkit.ClockDrift;
import coterie.cluster.testkit.FakeEnvironment;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.memory.Quota;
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
    private final List<Long> executedIds = new ArrayList<>();
    private final List<PeerReply> replies = new ArrayList<>();
    private final Quota memory = new Quota("bytes", 1 << 20);
    private final ForwardedRequests forwardedRequests =
            new ForwardedRequests(
                    new MessageCodec(),
                    clock,
                    event -> events.merge(event, 1, Integer::sum),
                    memory,
                    ForwardedRequests.MAX_ENTRIES,
                    (_, _) -> false);

    @Test
    void duplicateReceivesTheCachedReply() {
        forward(1, listener -> listener.accept(FIRST));
        forward(1, listener -> listener.accept(SECOND));

        assertThat(executedIds).containsExactly(1L);
        assertThat(replies).containsExactly(FIRST, FIRST);
        assertThat(events).containsExactly(Map.entry(Event.FORWARD_REPLY_REPEATED, 1));
    }

    @Test
    void duplicateOfARunningWriteSharesItsReply() {
        List<Consumer<PeerReply>> inProgress = new ArrayList<>();
        forward(1, inProgress::add);
        forward(1, inProgress::add);
        assertThat(replies).isEmpty();

        inProgress.getFirst().accept(FIRST);

        assertThat(replies).containsExactly(FIRST);
        assertThat(events).containsExactly(Map.entry(Event.FORWARD_DUPLICATE_IN_FLIGHT, 1));
    }

    @Test
    void entryExpiresAfterOneMinute() {
        clock.setClock(Long.MAX_VALUE - 5, ClockDrift.NONE);
        forward(1, listener -> listener.accept(FIRST));
        time.advanceNanos(ForwardedRequests.RETENTION_NANOS - 1);
        forward(1, listener -> listener.accept(FIRST));
        assertThat(executedIds).containsExactly(1L);

        time.advanceNanos(1);
        forward(1, listener -> listener.accept(FIRST));
        assertThat(executedIds).containsExactly(1L, 1L);
    }

    @Test
    void oldestEntryIsEvictedWhenTheTableIsFull() {
        for (long id = 0; id < ForwardedRequests.MAX_ENTRIES; id++) {
            forward(id, listener -> listener.accept(FIRST));
        }
        assertThat(events).isEmpty();

        forward(ForwardedRequests.MAX_ENTRIES, listener -> listener.accept(FIRST));

        assertThat(events).containsExactly(Map.entry(Event.FORWARD_REPLY_EVICTED, 1));
    }

    @Test
    void largeWriteIsCountedUntilItsReplyOrRejected() {
        List<Consumer<PeerReply>> inProgress = new ArrayList<>();
        forward(1, 600_000, inProgress::add);
        forward(2, 600_000, inProgress::add);
        assertThat(executedIds).containsExactly(1L);
        assertThat(replies)
                .containsExactly(
                        new PeerReply.Refused(2, new Epoch(3), PeerReply.Reason.OVERLOADED));

        inProgress.getFirst().accept(FIRST);

        assertThat(memory.used()).isZero();
    }

    private void forward(long id, Consumer<Consumer<PeerReply>> write) {
        forward(id, 0, write);
    }

    private void forward(long id, long bytes, Consumer<Consumer<PeerReply>> write) {
        forwardedRequests.executeOnce(
                PEER,
                new PeerRequest.Probe(id, new Epoch(3), new PartitionId(0)),
                bytes,
                listener -> {
                    executedIds.add(id);
                    write.accept(listener);
                },
                replies::add);
    }
}
