package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListOutcome;
import coterie.cluster.api.ListRequest;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.settings.HintSettings;
import coterie.cluster.settings.RepairSettings;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class RegionCoverageTest extends TwoRegions {

    RegionCoverageTest() {
        super(new HintSettings(false, 60_000), new RepairSettings(false, 3_600_000, 15_000));
    }

    private List<String> missingRegions(Machine machine, Quorum.Kind kind) {
        ListRequest request =
                new ListRequest("b", new byte[0], null, 10, null, null, kind, TIMEOUT_NANOS);
        Object page =
                await(listener -> node(machine).ordinaryKeys().list(request, listener::accept));
        return ((ListOutcome.Listed) page).coverage().missingRegions();
    }

    @Test
    void aListingNamesARegionOnlyWhileAllOfItIsUnreachable() {
        isolateEast();
        for (Quorum.Kind kind : List.of(Quorum.Kind.SLOPPY, Quorum.Kind.LOCAL)) {
            assertThat(missingRegions(home.getFirst(), kind)).containsExactly(EAST);
            assertThat(missingRegions(east.getFirst(), kind)).containsExactly("home");
        }
        assertThat(missingRegions(home.getFirst(), Quorum.Kind.STRICT))
                .as("the other region can acknowledge no strict write")
                .isEmpty();

        cluster.network().heal();
        east.getLast().crash();
        advanceMillis(20_000);

        assertThat(missingRegions(home.getFirst(), Quorum.Kind.LOCAL)).isEmpty();
        assertThat(missingRegions(east.getFirst(), Quorum.Kind.LOCAL)).isEmpty();
    }
}
