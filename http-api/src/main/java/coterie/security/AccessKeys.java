package coterie.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.metadata.Credential;
import java.security.GeneralSecurityException;
import java.util.Base64;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Derives secret access keys from access tokens. A signature needs a secret that the node knows,
 * and the node stores only a token's hash. Deriving the secret from that hash keeps it out of the
 * cluster metadata and of backups, and revokes it with the token.
 *
 * @param masterKeys the lines of {@code dynamodb.key-file}
 */
public record AccessKeys(Secrets masterKeys) {

    public static final String DISABLED =
            "access keys require the setting dynamodb.key-file, which this node lacks";

    private static final String HMAC = "HmacSHA256";

    public boolean isEnabled() {
        return !masterKeys.isEmpty();
    }

    /** One secret for each master key, or none if the credential has no token. */
    public List<String> secrets(Credential credential) {
        return credential.hash().isEmpty()
                ? List.of()
                : masterKeys.lines().stream().map(key -> derive(key, credential)).toList();
    }

    private static String derive(String masterKey, Credential credential) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(masterKey.getBytes(UTF_8), HMAC));
            byte[] secret =
                    mac.doFinal((credential.name() + "\n" + credential.hash()).getBytes(UTF_8));
            return Base64.getEncoder().encodeToString(secret);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("cannot initialize " + HMAC, e);
        }
    }
}
