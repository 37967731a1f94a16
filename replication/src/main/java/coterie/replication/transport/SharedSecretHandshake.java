package coterie.replication.transport;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Mutual challenge-response authentication with the cluster's shared secret, which is never sent.
 * No other data passes until it completes. Later traffic is neither signed nor encrypted.
 *
 * <p>There are four steps, each a marker and 32 bytes: the caller's nonce, the listener's nonce,
 * the caller's HMAC of both, and the listener's HMAC. The caller authenticates first, so an
 * unauthenticated caller receives nothing from which to guess the secret.
 */
final class SharedSecretHandshake extends ChannelDuplexHandler {

    static final int MARK = 'S';

    private static final int BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final List<String> secrets;
    private final boolean calls;
    private final byte[] ownNonce = new byte[BYTES];
    private final ByteBuffer step = ByteBuffer.allocate(1 + BYTES);
    private final List<Runnable> heldWrites = new ArrayList<>(1);
    private byte @Nullable [] otherNonce;
    private boolean isProven;
    private boolean isRejected;

    private SharedSecretHandshake(List<String> secrets, boolean calls) {
        this.secrets = secrets;
        this.calls = calls;
        RANDOM.nextBytes(ownNonce);
    }

    static SharedSecretHandshake calling(String secret) {
        return new SharedSecretHandshake(List.of(secret), true);
    }

    static SharedSecretHandshake listening(List<String> secrets) {
        return new SharedSecretHandshake(secrets, false);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        send(context, ownNonce);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message)
            throws GeneralSecurityException {
        ByteBuf in = (ByteBuf) message;
        try {
            while (!isProven && !isRejected && in.isReadable()) {
                if (!step.put(in.readByte()).hasRemaining()) {
                    take(context, Arrays.copyOfRange(step.clear().array(), 1, 1 + BYTES));
                }
            }
            if (isProven && in.isReadable()) {
                context.fireChannelRead(in.retain());
            }
        } finally {
            in.release();
        }
    }

    private void take(ChannelHandlerContext context, byte[] said) throws GeneralSecurityException {
        if (step.get(0) == MARK && otherNonce == null) {
            otherNonce = said;
            if (calls) {
                send(context, proof(secrets.getFirst(), true));
            }
            return;
        }
        for (String secret : secrets) {
            if (otherNonce != null && MessageDigest.isEqual(said, proof(secret, !calls))) {
                if (!calls) {
                    send(context, proof(secret, false));
                }
                isProven = true;
                release(context);
                return;
            }
        }
        isRejected = true;
        throw new GeneralSecurityException("the two sides do not have the same cluster secret");
    }

    /** The side is part of what is signed, so that no proof can be sent back as the answer. */
    private byte[] proof(String secret, boolean ofCaller) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(secret.getBytes(UTF_8), mac.getAlgorithm()));
        mac.update((ofCaller ? "coterie caller" : "coterie listener").getBytes(UTF_8));
        mac.update(calls ? ownNonce : otherNonce);
        return mac.doFinal(calls ? otherNonce : ownNonce);
    }

    private static void send(ChannelHandlerContext context, byte[] bytes) {
        var _ = context.writeAndFlush(Unpooled.buffer().writeByte(MARK).writeBytes(bytes));
    }

    /**
     * A listener writes nothing unproven but a rejection, and Vert.x writes an empty buffer before
     * it closes.
     */
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (isProven
                || !calls
                || !((ByteBuf) message).isReadable()
                || !context.channel().isActive()) {
            var _ = context.write(message, promise);
        } else {
            heldWrites.add(() -> {
                var _ = context.write(message, promise);
            });
        }
    }

    /** What was held fails on the closed channel, which frees it. */
    @Override
    public void channelInactive(ChannelHandlerContext context) {
        release(context);
        context.fireChannelInactive();
    }

    private void release(ChannelHandlerContext context) {
        heldWrites.forEach(Runnable::run);
        heldWrites.clear();
        context.flush();
    }
}
