package coterie.http.edge;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class ReadinessGateTest {

    @Test
    void aSuspensionRejectsRequestsOnlyWhileItHasAReason() {
        ReadinessGate gate = new ReadinessGate("starting");
        AtomicReference<String> reason = new AtomicReference<>("stuck");
        gate.suspendWhile(reason::get);
        assertThat(gate.closedReason()).isEqualTo("starting");

        gate.open();
        assertThat(gate.closedReason()).isEqualTo("stuck");

        reason.set(null);
        assertThat(gate.closedReason()).isNull();
    }
}
