package coterie.storage.version;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Locale;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("sets the default locale")
final class DotTest {

    @Test
    void toStringUsesAsciiDigitsRegardlessOfLocale() {
        Locale originalLocale = Locale.getDefault();
        Locale.setDefault(Locale.forLanguageTag("ar-EG-u-nu-arab"));
        try {
            assertThat(new Dot(new Actor(0x7f3a, 5), 12)).hasToString("0000000000007f3a.5:12");
        } finally {
            Locale.setDefault(originalLocale);
        }
    }
}
