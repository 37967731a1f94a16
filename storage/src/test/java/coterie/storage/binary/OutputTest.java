package coterie.storage.binary;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

class OutputTest {

    @Test
    void writesOnlyNumbersThatFitTheirField() {
        Output out = new Output();
        out.u8(0);
        out.u8(0xFF);
        out.u16(0);
        out.u16(0xFFFF);

        assertThatIllegalArgumentException().isThrownBy(() -> out.u8(-1));
        assertThatIllegalArgumentException().isThrownBy(() -> out.u8(0x100));
        assertThatIllegalArgumentException().isThrownBy(() -> out.u16(-1));
        assertThatIllegalArgumentException().isThrownBy(() -> out.u16(0x1_0000));
        assertThat(out.toBytes()).containsExactly(0, 0xFF, 0, 0, 0xFF, 0xFF);
    }
}
