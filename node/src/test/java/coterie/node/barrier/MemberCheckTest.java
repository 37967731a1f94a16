package coterie.node.barrier;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.node.barrier.MemberCheck.OfNode;
import coterie.node.barrier.MemberCheck.Verdict;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The texts of checks, which nodes of the last release send and answer too. */
class MemberCheckTest {

    @Test
    void checksAndVerdictsKeepTheirTexts() {
        Map.<String, OfNode>of(
                        "applied:7", new MemberCheck.Applied(7),
                        "drained:8", new MemberCheck.Drained(8),
                        "empty:b", new MemberCheck.Empty("b"),
                        "delivered", new MemberCheck.Delivered())
                .forEach((topic, check) -> {
                    assertThat(check.topic()).isEqualTo(topic);
                    assertThat(OfNode.parse(topic)).isEqualTo(check);
                });
        assertThat(Verdict.values())
                .extracting(Verdict::text)
                .containsExactly("yes", "no", "retry");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "summary", "applied:", "drained:-1", "empty:", "delivered:1", "7"})
    void otherTopicIsNoCheck(String topic) {
        assertThat(OfNode.parse(topic)).isNull();
    }
}
