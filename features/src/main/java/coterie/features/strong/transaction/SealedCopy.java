package coterie.features.strong.transaction;

import coterie.cluster.register.RequestId;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import coterie.storage.version.Content;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.function.LongSupplier;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * A copy of a strong key's value that is erased with the key. A delete cannot find the key's
 * copies, so each is encrypted with a secret in the key's register, which a delete or an expiry
 * drops.
 *
 * <p>The encoding is the source's bucket as a string, its key with a varint length, a nonce of 8
 * bytes, and then the content type as a string and the value, both encrypted with AES-GCM.
 *
 * @param sealed the nonce and the ciphertext
 */
record SealedCopy(Key source, ByteBuffer sealed, long expiresAtMillis) {

    /** What a client reads in place of a copy whose source has been deleted. */
    static final Content ERASED = new Content("application/vnd.coterie.erased", new byte[0]);

    private static final String CONTENT_TYPE = "application/vnd.coterie.sealed";
    private static final int TAG_BITS = 128;

    static Content seal(Key source, Content value, long secret, LongSupplier random) {
        Output plain = new Output(value.sizeBytes());
        plain.text(value.contentType());
        plain.bytes(value.bytes());
        long nonce = random.getAsLong();
        Output out = new Output(value.sizeBytes());
        out.text(source.bucket());
        out.varint(source.bytes().length);
        out.bytes(source.bytes());
        out.u64(nonce);
        try {
            out.bytes(
                    cipher(Cipher.ENCRYPT_MODE, secret, nonce)
                            .doFinal(plain.array(), 0, plain.size()));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is not available", e);
        }
        return new Content(CONTENT_TYPE, out.toBytes(), value.expiresAtMillis());
    }

    /** Returns null for any other value, such as one of a client's with the same content type. */
    static @Nullable SealedCopy of(Content content) {
        if (!content.contentType().equals(CONTENT_TYPE)) {
            return null;
        }
        try {
            Input in = new Input(content.bytes());
            Key source = Key.of(in.text(), in.bytes(in.count(1)));
            return Key.isClientBucket(source.bucket())
                            && in.remaining() >= Long.BYTES + TAG_BITS / Byte.SIZE
                    ? new SealedCopy(
                            source,
                            ByteBuffer.wrap(in.bytes(in.remaining())),
                            content.expiresAtMillis())
                    : null;
        } catch (MalformedException | IllegalArgumentException _) {
            return null;
        }
    }

    /** Returns the value, or {@link #ERASED} if it was not sealed with this secret. */
    Content open(long secret) {
        try {
            ByteBuffer ciphertext = sealed.duplicate();
            ByteBuffer plain =
                    ByteBuffer.allocate(sealed.limit() - Long.BYTES - TAG_BITS / Byte.SIZE);
            cipher(Cipher.DECRYPT_MODE, secret, ciphertext.getLong()).doFinal(ciphertext, plain);
            Input in = new Input(plain.array());
            return new Content(in.text(), in.bytes(in.remaining()), expiresAtMillis);
        } catch (AEADBadTagException | MalformedException _) {
            return ERASED.expiringAt(expiresAtMillis);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("AES-GCM is not available", e);
        }
    }

    /** Each copy has a key of its own, so the initialization vector can be constant. */
    private static Cipher cipher(int mode, long secret, long nonce)
            throws GeneralSecurityException {
        byte[] key =
                RequestId.hash(
                                "",
                                ByteBuffer.allocate(2 * Long.BYTES)
                                        .putLong(secret)
                                        .putLong(nonce)
                                        .array())
                        .array();
        Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(
                mode, new SecretKeySpec(key, "AES"), new GCMParameterSpec(TAG_BITS, new byte[12]));
        return cipher;
    }
}
