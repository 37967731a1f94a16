package coterie.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.manual.ManualPage;
import coterie.text.Quantities;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Generates the tables of {@code docs/configuration.md} from {@link Setting}, and checks the page
 * against them.
 *
 * <p>To regenerate the page: {@code mvn -o -pl server -am test -Dtest=ConfigurationPageTest
 * -Dcoterie.renew=true}
 */
class ConfigurationPageTest {

    private static final ManualPage PAGE = ManualPage.named("configuration");

    private static List<String> settings(Setting.Topic topic) {
        List<String> lines = new ArrayList<>();
        lines.add("| setting | default | allowed | meaning |");
        lines.add("| --- | --- | --- | --- |");
        for (Setting setting : Setting.values()) {
            if (setting.topic() == topic) {
                String defaultValue = setting.defaultValue();
                lines.add(
                        row(
                                "`" + setting.key() + "`",
                                defaultValue == null ? "" : "`" + defaultValue + "`",
                                setting.range().text(),
                                setting.description()));
            }
        }
        return lines;
    }

    private static String row(String... cells) {
        return "| " + String.join(" | ", cells) + " |";
    }

    @Test
    void documentedSettingsMatchTheCode() {
        for (Setting.Topic topic : Setting.Topic.values()) {
            PAGE.assertTable("## " + topic.title(), settings(topic));
        }
        for (Setting setting : Setting.values()) {
            assertThat(setting.environmentVariable())
                    .as("the page's rule for variables")
                    .isEqualTo(
                            "COTERIE_"
                                    + setting.key()
                                            .toUpperCase(Locale.ROOT)
                                            .replaceAll("[.-]", "_"));
        }
    }

    @ParameterizedTest
    @EnumSource(Setting.class)
    void numericSettingOutsideItsRangeIsRejected(Setting setting) {
        Range range = setting.range();
        if (range.max() == 0) {
            return; // not a numeric setting
        }
        String defaultValue = setting.defaultValue();
        boolean isTime = defaultValue != null && defaultValue.matches("\\d+(ms|[smhd])");
        String unit = isTime ? "ms" : "";
        assertThatThrownBy(() ->
                        Settings.from(new SettingSources().flag(setting, range.min() - 1 + unit)))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining("--" + setting.key());
        if (range.max() < Long.MAX_VALUE) {
            assertThatThrownBy(() ->
                            Settings.from(
                                    new SettingSources().flag(setting, range.max() + 1 + unit)))
                    .hasMessageContaining("must be " + range.text().replace("`", ""));
            Settings.from(new SettingSources().flag(setting, range.max() + unit));
        }
    }

    @Test
    void durationsAreFormattedInTheirLargestUnit() {

        assertThat(
                        Arrays.asList(10L, 61_000L, 86_400_000L).stream()
                                .map(Quantities::formatDuration))
                .containsExactly("10ms", "61s", "1d");
    }
}
