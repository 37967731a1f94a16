package coterie.document;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code /v1/tokens}: the holders of access tokens and other credentials, with their roles. */
public record TokensDocument(List<Holder> tokens) {

    /**
     * One credential holder and its roles.
     *
     * @param previous how many tokens from before a rotation are still valid
     * @param token the secret, only in the response that creates it
     */
    public record Holder(
            String name,
            String kind,
            List<String> roles,
            @JsonInclude(Include.NON_DEFAULT) int previous,
            @JsonInclude(Include.NON_NULL) @Nullable String token) {}
}
