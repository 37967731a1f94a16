package coterie.benchmarks.load.workload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("ci")
class VariantTest {
    private static final Variant BASE =
            new Variant(
                    "mix A",
                    Mix.A,
                    KeyDistribution.Name.zipfian,
                    64,
                    0,
                    ConsistencySettings.DEFAULTS);

    @Test
    void withoutAComparisonThereIsOneVariant() {
        assertThat(BASE.variantsFor(List.of())).containsExactly(BASE);
    }

    @Test
    void eachOverrideCreatesVariantFromBaseSettings() {
        List<Variant> variants =
                BASE.variantsFor(
                        List.of("w=1", "w=3,r=1,mix=W,clients=8,rate=100,distribution=uniform"));
        assertThat(variants).extracting(Variant::name).first().isEqualTo("w=1");
        assertThat(variants.getFirst().quorums().headers(ClientOperation.Kind.WRITE))
                .isEqualTo("Coterie-W: 1\r\n");
        assertThat(variants.getFirst().mix()).isEqualTo(Mix.A);
        ConsistencySettings expectedQuorums =
                ConsistencySettings.DEFAULTS
                        .with(ConsistencySettings.Setting.w, "3")
                        .with(ConsistencySettings.Setting.r, "1");
        assertThat(variants.getLast())
                .isEqualTo(
                        new Variant(
                                "w=3,r=1,mix=W,clients=8,rate=100,distribution=uniform",
                                Mix.W,
                                KeyDistribution.Name.uniform,
                                8,
                                100,
                                expectedQuorums));
    }

    @Test
    void readsOmitWriteQuorumHeaderAndWritesOmitReadQuorumHeader() {
        ConsistencySettings quorums =
                ConsistencySettings.DEFAULTS
                        .with(ConsistencySettings.Setting.n, "3")
                        .with(ConsistencySettings.Setting.r, "2")
                        .with(ConsistencySettings.Setting.w, "all");
        assertThat(quorums.headers(ClientOperation.Kind.READ))
                .isEqualTo("Coterie-N: 3\r\nCoterie-R: 2\r\n");
        assertThat(quorums.headers(ClientOperation.Kind.WRITE))
                .isEqualTo("Coterie-N: 3\r\nCoterie-W: all\r\n");
    }

    @Test
    void invalidOverrideIsRejectedAndQuotedInMessage() {
        assertThatThrownBy(() -> BASE.variantsFor(List.of("colour=red")))
                .hasMessageContaining("'colour'");
        assertThatThrownBy(() -> BASE.variantsFor(List.of("w"))).hasMessageContaining("'w'");
        assertThatThrownBy(() -> BASE.variantsFor(List.of("clients=0"))).hasMessageContaining("0");
    }
}
