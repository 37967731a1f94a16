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
 * The tables of {@code docs/configuration.md} are made here, of the settings that there are.
 *
 * <p>To renew them: {@code mvn -o -pl server -am test -Dtest=ConfigurationPageTest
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
                String standard = setting.standard();
                lines.add(
                        row(
                                "`" + setting.key() + "`",
                                standard == null ? "" : "`" + standard + "`",
                                setting.range().text(),
                                setting.meaning()));
            }
        }
        return lines;
    }

    private static String row(String... cells) {
        return "| " + String.join(" | ", cells) + " |";
    }

    @Test
    void thePageHasEverySettingAsTheCodeHasIt() {
        for (Setting.Topic topic : Setting.Topic.values()) {
            PAGE.assertTable("## " + topic.title(), settings(topic));
        }
        for (Setting setting : Setting.values()) {
            assertThat(setting.variable())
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
    void aQuantityIsHeldToItsRange(Setting setting) {
        Range range = setting.range();
        if (range.most() == 0) {
            return; // it is no quantity
        }
        String standard = setting.standard();
        boolean isTime = standard != null && standard.matches("\\d+(ms|[smhd])");
        String unit = isTime ? "ms" : "";
        assertThatThrownBy(() ->
                        Settings.from(new SettingSources().flag(setting, range.least() - 1 + unit)))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining("--" + setting.key());
        if (range.most() < Long.MAX_VALUE) {
            assertThatThrownBy(() ->
                            Settings.from(
                                    new SettingSources().flag(setting, range.most() + 1 + unit)))
                    .hasMessageContaining("must be " + range.text().replace("`", ""));
            Settings.from(new SettingSources().flag(setting, range.most() + unit));
        }
    }

    @Test
    void timesAreWrittenInTheirLargestUnit() {

        assertThat(Arrays.asList(10L, 61_000L, 86_400_000L).stream().map(Quantities::timeText))
                .containsExactly("10ms", "61s", "1d");
    }
}
