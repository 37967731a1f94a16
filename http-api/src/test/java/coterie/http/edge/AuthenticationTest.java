package coterie.http.edge;

import static coterie.http.edge.Authentication.identifyWithoutToken;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.http.protocol.RequestRejectedException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The roles of a caller that has only a client certificate. */
class AuthenticationTest {

    private static Credential credential(String name, String hash, String role) {
        return new Credential(name, hash, List.of(Grant.parse(role)));
    }

    @Test
    void certificateGetsTheRolesGrantedToItsName() {
        Credential shop = credential("shop", "", "write");

        assertThat(identifyWithoutToken("shop", Map.of("shop", shop))).isEqualTo(shop);
    }

    @Test
    void certificateNamedLikeAnAccessTokenDoesNotGetItsRoles() {
        Credential token = credential("ops", "hash", "admin");
        Credential anonymous = credential(Credential.ANONYMOUS, "", "read");

        assertThatThrownBy(() -> identifyWithoutToken("ops", Map.of("ops", token)))
                .isInstanceOf(RequestRejectedException.class);
        assertThat(identifyWithoutToken("ops", Map.of("ops", token, anonymous.name(), anonymous)))
                .isEqualTo(anonymous);
    }
}
