package coterie.simulator.consensus;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.golden.Golden;
import coterie.ring.property.Property;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares the transcripts of the protocol demos with the golden files in {@code transcripts/}. */
class ConsensusTranscriptTest {
    static List<ProtocolDemo> demos() {
        return ProtocolDemo.all();
    }

    @ParameterizedTest
    @MethodSource("demos")
    void transcriptMatchesGoldenFile(ProtocolDemo demo) throws IOException {
        String text = demo.run().apply(demo.seed()).transcript();

        Golden.check(ConsensusTranscriptTest.class, "transcripts/" + demo + ".txt", text);
        if (demo.scenario().equals("duel")) {
            assertThat(text)
                    .contains(
                            switch (demo.protocol()) {
                                case "basic-paxos" -> "nothing is learned";
                                case "zab" -> "promised to another";
                                default -> "BALLOT_REFUSED";
                            });
        }
    }

    @ParameterizedTest
    @MethodSource("demos")
    void onlyLeaseDemosWithoutFencingTokenViolateSafety(ProtocolDemo demo) {
        for (long seed = 0; seed < Property.share(30); seed++) {
            assertThat(demo.run().apply(seed).transcript().contains("BROKEN"))
                    .as("seed %d", seed)
                    .isEqualTo(demo.toString().matches("lease/(pause|drift)"));
        }
    }
}
