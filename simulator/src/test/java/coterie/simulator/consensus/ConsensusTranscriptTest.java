package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.golden.Golden;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** What nodes say to each other, held against the files in {@code transcripts/}. */
class ConsensusTranscriptTest {
    static List<ProtocolDemo> scripts() {
        return ProtocolDemo.all();
    }

    @ParameterizedTest
    @MethodSource("scripts")
    void eachScenarioIsAsItsFileSays(ProtocolDemo script) throws IOException {
        String text = script.run().apply(script.seed()).transcript();

        Golden.check(ConsensusTranscriptTest.class, "transcripts/" + script + ".txt", text);
        if (script.scenario().equals("duel")) {
            assertThat(text)
                    .contains(
                            switch (script.protocol()) {
                                case "basic-paxos" -> "nothing is learned";
                                case "zab" -> "promised to another";
                                default -> "BALLOT_REFUSED";
                            });
        }
    }

    @ParameterizedTest
    @MethodSource("scripts")
    void withAnySeedOnlyALeaseWithoutATokenBreaks(ProtocolDemo script) {
        for (long seed = 0; seed < 30; seed++) {
            assertThat(script.run().apply(seed).transcript().contains("BROKEN"))
                    .as("seed %d", seed)
                    .isEqualTo(script.toString().matches("lease/(pause|drift)"));
        }
    }
}
