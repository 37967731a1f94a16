package coterie.cli.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/** Repeats writes just after a fault, without hiding a cluster that keeps rejecting them. */
public final class Resends {

    private Resends() {}

    /**
     * Writes the keys in order, and fails if more than a fifth need a resend. It counts keys
     * because the attempts for one key depend on how soon the fault is detected.
     *
     * @param write returns the HTTP status
     */
    public static void writeAll(List<String> keys, ToIntFunction<String> write) {
        List<String> resent = new ArrayList<>();
        for (String key : keys) {
            if (!isAcknowledged(write.applyAsInt(key))) {
                resent.add(key);
                PartitionableCluster.await(
                        key + " is written", () -> isAcknowledged(write.applyAsInt(key)));
            }
        }
        assertThat(resent).as("keys that were resent").hasSizeLessThanOrEqualTo(keys.size() / 5);
    }

    private static boolean isAcknowledged(int status) {
        assertThat(status).isIn(204, 429, 503);
        return status == 204;
    }
}
