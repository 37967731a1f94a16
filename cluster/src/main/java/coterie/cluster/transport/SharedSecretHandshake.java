package coterie.cluster.transport;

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

    static final int MARKER = 'S';

    private static final int PAYLOAD_BYTES = 32;
    private static final SecureRandom RANDOM = new SecureRandom();

    private final List<String> secrets;
    private final boolean isCaller;
    private final byte[] localNonce = new byte[PAYLOAD_BYTES];
    private final ByteBuffer stepBuffer = ByteBuffer.allocate(1 + PAYLOAD_BYTES);
    private final List<Runnable> deferredWrites = new ArrayList<>(1);
    private byte @Nullable [] remoteNonce;
    private boolean isAuthenticated;
    private boolean isRejected;

    private SharedSecretHandshake(List<String> secrets, boolean isCaller) {
        this.secrets = secrets;
        this.isCaller = isCaller;
        RANDOM.nextBytes(localNonce);
    }

    static SharedSecretHandshake forCaller(String secret) {
        return new SharedSecretHandshake(List.of(secret), true);
    }

    static SharedSecretHandshake forListener(List<String> secrets) {
        return new SharedSecretHandshake(secrets, false);
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        send(context, localNonce);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message)
            throws GeneralSecurityException {
        ByteBuf in = (ByteBuf) message;
        try {
            while (!isAuthenticated && !isRejected && in.isReadable()) {
                if (!stepBuffer.put(in.readByte()).hasRemaining()) {
                    onStep(
                            context,
                            Arrays.copyOfRange(stepBuffer.clear().array(), 1, 1 + PAYLOAD_BYTES));
                }
            }
            if (isAuthenticated && in.isReadable()) {
                context.fireChannelRead(in.retain());
            }
        } finally {
            in.release();
        }
    }

    private void onStep(ChannelHandlerContext context, byte[] payload)
            throws GeneralSecurityException {
        if (stepBuffer.get(0) == MARKER && remoteNonce == null) {
            remoteNonce = payload;
            if (isCaller) {
                send(context, hmac(secrets.getFirst(), true));
            }
            return;
        }
        for (String secret : secrets) {
            if (remoteNonce != null && MessageDigest.isEqual(payload, hmac(secret, !isCaller))) {
                if (!isCaller) {
                    send(context, hmac(secret, false));
                }
                isAuthenticated = true;
                flushDeferredWrites(context);
                return;
            }
        }
        isRejected = true;
        throw new GeneralSecurityException("the two sides do not have the same cluster secret");
    }

    /** The HMAC includes the sender's side, which prevents reflection attacks. */
    private byte[] hmac(String secret, boolean isFromCaller) throws GeneralSecurityException {
        Mac mac = Mac.getInstance("HmacSHA256");
        mac.init(new SecretKeySpec(secret.getBytes(UTF_8), mac.getAlgorithm()));
        mac.update((isFromCaller ? "coterie caller" : "coterie listener").getBytes(UTF_8));
        mac.update(isCaller ? localNonce : remoteNonce);
        return mac.doFinal(isCaller ? remoteNonce : localNonce);
    }

    private static void send(ChannelHandlerContext context, byte[] bytes) {
        var _ = context.writeAndFlush(Unpooled.buffer().writeByte(MARKER).writeBytes(bytes));
    }

    /**
     * Defers the caller's writes until authentication completes. The listener's writes pass,
     * because until then it writes only rejections. So does the empty buffer that Vert.x writes
     * before closing.
     */
    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (isAuthenticated
                || !isCaller
                || !((ByteBuf) message).isReadable()
                || !context.channel().isActive()) {
            var _ = context.write(message, promise);
        } else {
            deferredWrites.add(() -> {
                var _ = context.write(message, promise);
            });
        }
    }

    /** The deferred writes fail on the closed channel, which releases their buffers. */
    @Override
    public void channelInactive(ChannelHandlerContext context) {
        flushDeferredWrites(context);
        context.fireChannelInactive();
    }

    private void flushDeferredWrites(ChannelHandlerContext context) {
        deferredWrites.forEach(Runnable::run);
        deferredWrites.clear();
        context.flush();
    }
}
