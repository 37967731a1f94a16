package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.ToStringSerializer;

/** The blocking client and views. The shared scenarios have the rules for all clients. */
class PartialWriteTest {

    @AutoClose private final MockNode node = new MockNode();

    @AutoClose private final Coterie client = node.builder().timeout(Duration.ofDays(1)).build();

    PartialWriteTest() throws IOException {
        node.headers.put("Coterie-Partial", "true");
        node.headers.put("Coterie-Partial-Read", "some-primaries");
    }

    private static BlockingBucket<String> bucket(Coterie view) {
        return view.blocking().bucket("b", Codec.TEXT, (a, b) -> a);
    }

    @Test
    void onlyThePartialOneOfTwoEqualResultsIsMarked() {
        Versioned<String> partial = bucket(client).delete("k");
        node.headers.remove("Coterie-Partial");
        node.headers.remove("Coterie-Partial-Read");

        assertThat(bucket(client).delete("k"))
                .isEqualTo(partial)
                .returns(false, Versioned::isPartial);
        assertThat(partial.isPartial()).isTrue();
    }

    @Test
    void aResultIsSerializedWithItsKeyValueAndVersion() {
        ObjectMapper mapper =
                DocumentCodec.JSON
                        .rebuild()
                        .addModule(
                                new SimpleModule()
                                        .addSerializer(Optional.class, ToStringSerializer.instance))
                        .build();

        assertThat(mapper.valueToTree(bucket(client).delete("k")).toString().replace('"', '\''))
                .isEqualTo("{'key':'k','value':'Optional.empty','version':'seen'}");
    }

    @Test
    void fallbacksSufficeOnlyForAnOverwrite() {
        node.headers.put("Coterie-Partial-Read", "only-fallbacks");

        assertThat(bucket(client).overwrite("k", "v").isPartial()).isTrue();
        assertThatThrownBy(() -> bucket(client).delete("k")).hasMessageStartingWith("partial:");
    }

    @Test
    void furtherOptionsAndViewsKeepFailingOnPartial() {
        Coterie view =
                client.with(Options.DEFAULT.failOnPartial().withoutResends().w(2))
                        .with(Options.DEFAULT.r(2));

        assertThatThrownBy(() -> bucket(view).overwrite("k", "v"))
                .hasMessageStartingWith("partial:");
        assertThat(bucket(client).overwrite("k", "v").isPartial()).isTrue();
    }
}
