package coterie.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZonedDateTime;
import org.junit.jupiter.api.Test;

class CodecTest {

    record Order(Instant at, LocalDate day, ZonedDateTime due, Duration takes) {}

    record OrderWithFewerFields(Instant at) {}

    @Test
    void jsonCodecWritesTimesAsTextAndIgnoresUnknownFields() throws Exception {
        Order order =
                new Order(
                        Instant.ofEpochMilli(1),
                        LocalDate.of(2040, 1, 2),
                        ZonedDateTime.parse("2040-01-02T03:04+01:00[Europe/Zurich]"),
                        Duration.ofMinutes(5));
        byte[] json = Codec.json(Order.class).encoder().apply(order);

        assertThat(json)
                .asString()
                .contains("\"1970-01-01T00:00:00.001Z\"", "\"2040-01-02\"", "\"PT5M\"");
        assertThat(Codec.json(Order.class).decoder().apply(json)).isEqualTo(order);
        assertThat(Codec.json(OrderWithFewerFields.class).decoder().apply(json).at())
                .isEqualTo(order.at());
    }
}
