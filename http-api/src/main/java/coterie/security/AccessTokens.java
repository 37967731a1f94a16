package coterie.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Credential;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.Base64;
import org.springframework.security.crypto.bcrypt.BCrypt;

/**
 * Creates and verifies bearer tokens. A token consists of a credential's name, a period and 192
 * random bits, of which only a bcrypt hash is stored. A verified token is cached by its SHA-256
 * digest, so bcrypt runs once per token. Thread-safe.
 */
public final class AccessTokens {

    /**
     * A hash takes about 15 ms. A higher cost would add no security, because the secret is random.
     */
    private static final int BCRYPT_COST = 8;

    private static final int SECRET_BYTES = 24;
    private static final int SECRET_LENGTH = SECRET_BYTES / 3 * 4;
    private static final SecureRandom RANDOM = new SecureRandom();

    /** Whether a token matches its credential. */
    public enum Verdict {
        VALID,
        INVALID,
        UNCHECKED
    }

    /**
     * Keyed by bcrypt hash and not by name, so that a reused name does not accept its previous
     * token.
     */
    private final Cache<String, byte[]> verifiedDigests =
            Caffeine.newBuilder()
                    .executor(Runnable::run)
                    .maximumSize(2L * ClusterMetadata.MAX_CREDENTIALS)
                    .build();

    public static String create(String name) {
        byte[] secret = new byte[SECRET_BYTES];
        RANDOM.nextBytes(secret);
        return name + "." + Base64.getUrlEncoder().encodeToString(secret);
    }

    /** Computes the bcrypt hash of the token's secret. Blocks. */
    public static String hash(String token) {
        return BCrypt.hashpw(secretOf(token), BCrypt.gensalt(BCRYPT_COST, RANDOM));
    }

    /** The credential name in a token, or an empty string if the token is malformed. */
    public static String nameOf(String token) {
        int periodIndex = token.length() - SECRET_LENGTH - 1;
        return periodIndex > 0 && token.charAt(periodIndex) == '.'
                ? token.substring(0, periodIndex)
                : "";
    }

    private static String secretOf(String token) {
        return token.substring(token.length() - SECRET_LENGTH);
    }

    /** Checks the token without blocking. Returns {@code UNCHECKED} if bcrypt is needed. */
    public Verdict checkCached(Credential credential, String token) {
        if (credential.hash().isEmpty()) {
            return Verdict.INVALID;
        }
        byte[] verifiedDigest = verifiedDigests.getIfPresent(credential.hash());
        if (verifiedDigest == null) {
            return Verdict.UNCHECKED;
        }
        return MessageDigest.isEqual(verifiedDigest, digest(token))
                ? Verdict.VALID
                : Verdict.INVALID;
    }

    /** Blocks, and caches the token if it is valid. */
    public Verdict checkWithBcrypt(Credential credential, String token) {
        if (!BCrypt.checkpw(secretOf(token), credential.hash())) {
            return Verdict.INVALID;
        }
        verifiedDigests.put(credential.hash(), digest(token));
        return Verdict.VALID;
    }

    private static byte[] digest(String token) {
        try {
            return MessageDigest.getInstance("SHA-256").digest(token.getBytes(UTF_8));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available", e);
        }
    }
}
