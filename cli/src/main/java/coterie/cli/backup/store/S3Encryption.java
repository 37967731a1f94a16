package coterie.cli.backup.store;

import coterie.config.InvalidSettingException;
import org.jspecify.annotations.Nullable;

/**
 * The server-side encryption that uploads request.
 *
 * @param algorithm null for the bucket's default
 */
public record S3Encryption(@Nullable String algorithm, @Nullable String kmsKey) {

    static final S3Encryption DEFAULT = new S3Encryption(null, null);

    public S3Encryption {
        if (algorithm != null && !algorithm.matches("AES256|aws:kms(:dsse)?")) {
            throw new InvalidSettingException(
                    "--sse '" + algorithm + "' is not AES256, aws:kms or aws:kms:dsse");
        }
        if (kmsKey != null && (algorithm == null || algorithm.equals("AES256"))) {
            throw new InvalidSettingException(
                    "--sse-kms-key-id needs --sse aws:kms or aws:kms:dsse");
        }
    }
}
