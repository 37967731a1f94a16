package coterie.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cli.backup.ClusterSnapshot.FailedAttemptException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Which members a backup blames for a failed pause, and when it leaves them out. */
class BackupRetriesTest {

    private static final List<String> MEMBERS = List.of("n1", "n2", "n3", "n4");

    private BackupRetries retries = new BackupRetries(true);

    /** Each argument is a failed attempt, and names its late members. */
    private void fail(String... attempts) {
        for (String names : attempts) {
            Set<String> participants = new TreeSet<>(MEMBERS);
            participants.removeAll(retries.leftOut().keySet());
            SortedMap<String, String> late = new TreeMap<>();
            MEMBERS.stream().filter(names::contains).forEach(member -> late.put(member, "slow"));
            retries.onFailure(
                    participants,
                    new FailedAttemptException(new TreeMap<>(Map.of("n1", "expired")), late));
        }
    }

    @Test
    void membersThatAreAlwaysLateAreLeftOutAfterFourAttempts() {
        fail("n2 n3", "n1 n2 n3", "n1 n2 n3");
        assertThat(retries.leftOut()).isEmpty();

        fail("n1 n2 n3");

        assertThat(retries.leftOut())
                .containsOnlyKeys("n2", "n3")
                .containsEntry("n3", "n3 did not pause in time in 4 of 4 attempts (slow)");
    }

    @Test
    void membersThatTakeTurnsAreLeftOutOneAtATimeAndOnlyTwice() {
        fail("n2", "n3", "n2", "n3");
        assertThat(retries.leftOut()).containsOnlyKeys("n2");
        fail("n3", "n4", "n4", "n4");
        assertThat(retries.leftOut()).containsOnlyKeys("n2", "n4");

        assertThatThrownBy(() -> fail("n3", "n3", "n3", "n3"))
                .hasMessageContaining("12 attempts failed");
    }

    @Test
    void nobodyIsLeftOutForOneDelayOrForOtherFailures() {
        assertThatThrownBy(() -> fail("n1", "n2", "", "n3"))
                .hasMessage(
                        "backup-failed: 4 attempts failed, the last with: n1: expired; n3: slow");
    }

    @Test
    void theBackupFailsIfAllAreLate() {
        String all = String.join(" ", MEMBERS);

        assertThatThrownBy(() -> fail(all, all, all, all))
                .hasMessageContaining("4 attempts failed");
    }

    @Test
    void withoutTheOptionTheFailureNamesIt() {
        retries = new BackupRetries(false);

        assertThatThrownBy(() -> fail("n3", "n3", "n3", "n3"))
                .hasMessageContaining("4 attempts failed")
                .hasMessageEndingWith("use --allow-missing to back up without n3");
    }

    private static PauseTimes pauses(int... millis) {
        PauseTimes times = new PauseTimes();
        for (int i = 0; i < millis.length; i++) {
            times.addPause(MEMBERS.get(i), Duration.ofMillis(millis[i]));
        }
        return times;
    }

    @Test
    void aMemberIsLateOnlyInComparisonWithTheOthers() {
        assertThat(pauses(5, 300, 505, 900).late()).containsOnlyKeys("n3", "n4");
        assertThat(pauses(5, 505).late().get("n2")).contains("paused 500 ms later");
        assertThat(pauses(5, 300, 390).late()).containsOnlyKeys("n3");
        assertThat(pauses(500, 510, 1_000).late()).containsOnlyKeys("n3");
        assertThat(pauses(500, 510, 550).late()).isEmpty();
        assertThat(pauses(1, 500, 510).beyondLimitWithout(Set.of("n1"))).isEmpty();
    }

    @Test
    void aLateResumeCountsToo() {
        PauseTimes times = pauses(5, 150, 5);
        times.addResume("n3", Duration.ofMillis(500));

        assertThat(times.late()).containsOnlyKeys("n3");
    }
}
