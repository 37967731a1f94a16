package coterie.http.edge;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PathPatternTest {

    @ParameterizedTest
    @CsvSource({
        "/v1/kv/{bucket}/{key}, /v1/kv/b/a//b/../%zz, true",
        "/v1/kv/{bucket}/{key}, /v1/kv//, true",
        "/v1/kv/{bucket}/{key}, /v1/kv/b, false",
        "/v1/kv/{bucket}, /v1/kv/b/, false",
        "/v1/locks/{name}, /v1/locks/a/b, true",
        "/v1/locks/{name}, /v1/locks/, false",
        "/v1/tokens/{id}/rotate, /v1/tokens/a/rotate, true",
        "/v1/tokens/{id}/rotate, /v1/tokens//rotate, false",
        "/v1/tokens/{id}/rotate, /v1/tokens/a/b/rotate, false",
        "/v1/node, /v1/node/, false",
        "/openapi.json, /openapi-json, false",
        "/, '', false"
    })
    void aRawPathMatchesAsAWhole(String template, String path, boolean matches) {
        assertThat(PathPattern.of(template).matches(path)).isEqualTo(matches);
    }
}
