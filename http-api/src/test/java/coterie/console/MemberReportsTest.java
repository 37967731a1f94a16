package coterie.console;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.metadata.Command;
import coterie.http.ApiServer;
import coterie.ring.NodeId;
import coterie.ring.RingChange;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class MemberReportsTest {

    @Test
    void aReportIsSharedOnlyUntilBucketPropertiesOrTheRingChange() {
        try (ApiServer api = new ApiServer(3)) {
            MemberReports reports =
                    new MemberReports(new ApiServer.LoopbackReportService(), api.store);
            AtomicInteger produced = new AtomicInteger();
            reports.register(
                    SafetyReport.TOPIC,
                    () -> {
                        produced.incrementAndGet();
                        return new CompletableFuture<>(); // An unfinished report never expires.
                    });
            reports.gather(SafetyReport.TOPIC, _ -> {});
            reports.gather(SafetyReport.TOPIC, _ -> {});
            assertThat(produced).hasValue(1);

            assertThat(api.put("/v1/buckets/users", "{\"n\":2}").status()).isEqualTo(200);
            reports.gather(SafetyReport.TOPIC, _ -> {});

            assertThat(produced).hasValue(2);

            api.store.propose(
                    new Command.Begin(new RingChange.Remove(new NodeId("n2"), true), null),
                    1,
                    _ -> {});
            reports.gather(SafetyReport.TOPIC, _ -> {});
            assertThat(produced).hasValue(3);
        }
    }
}
