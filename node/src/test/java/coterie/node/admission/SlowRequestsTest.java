package coterie.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.status.SlowRequest;
import coterie.node.testkit.ScriptedCluster;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SlowRequestsTest {

    private static final long MILLIS = 1_000_000;

    private final List<SlowRequest> reports = new ArrayList<>();
    private final FairShares shares = new FairShares(2, reports::add, 0);
    private long nowNanos;

    private void serve(int requests, long millisEach) {
        for (int i = 0; i < requests; i++) {
            Ticket ticket = new Ticket(1, Work.REQUEST, 5_000 * MILLIS, false);
            shares.admit(ticket, "caller", "b", Lane.WRITE, 1, nowNanos);
            nowNanos += millisEach * MILLIS;
            shares.end(ticket, Work.REQUEST, nowNanos);
        }
    }

    @Test
    void fastRequestsCauseNoMessagesAndSlowOnesFew() {
        serve(1_000, 2);
        assertThat(reports).isEmpty();

        serve(20, 50);
        assertThat(reports)
                .hasSize(10)
                .containsOnly(new SlowRequest("caller", "b", 50 * MILLIS, true));
    }

    @Test
    void usuallySlowRequestsAreReportedOnceASecond() {
        serve(60, 50);

        assertThat(reports).hasSize(3).noneMatch(SlowRequest::isDelayed);
    }

    @Test
    void reportReachesEveryOtherMember() {
        ScriptedCluster cluster = new ScriptedCluster(3, 4);
        cluster.advanceMillis(1_000);
        List<String> receivers = new ArrayList<>();
        for (String name : List.of("n1", "n2", "n3")) {
            cluster.node(name).setSlowRequestListener(slow -> receivers.add(name + slow.bucket()));
        }

        cluster.node("n1").reportSlowRequest(new SlowRequest("caller", "b", 1, true));
        cluster.advanceMillis(100);

        assertThat(receivers).containsExactlyInAnyOrder("n2b", "n3b");
    }
}
