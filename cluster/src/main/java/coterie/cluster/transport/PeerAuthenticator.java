package coterie.cluster.transport;

import coterie.ring.NodeId;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.vertx.core.net.NetSocket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates connections on the peer port, by mutual TLS or a shared secret. Both work below the
 * framing, so the handshake is the same with and without them. Thread-safe.
 */
public final class PeerAuthenticator {

    /** Accepts every connection without authentication. */
    public static final PeerAuthenticator NONE =
            new PeerAuthenticator(null, List.of(), Rollout.REQUIRE);

    /** The first byte of a TLS handshake; no frame's length begins with it. */
    private static final int TLS_HANDSHAKE = 22;

    /**
     * The stages in which a running cluster adopts stronger authentication. Each is one rolling
     * restart.
     */
    public enum Rollout {
        /** Accepts the weaker and the stronger credential, and presents the weaker one. */
        ACCEPT,
        /** Accepts the weaker and the stronger credential, and presents the stronger one. */
        PREFER,
        REQUIRE
    }

    private enum AuthLevel {
        UNAUTHENTICATED,
        SECRET,
        CERTIFICATE
    }

    /** The two ends of mutual TLS. */
    public record Tls(SslContext serverContext, SslContext clientContext) {

        /**
         * Host names are not checked, because nodes move. {@link #matchesNodeId} checks their ids
         * instead.
         */
        public static Tls of(
                KeyManagerFactory keys, TrustManagerFactory trust, List<String> protocols)
                throws SSLException {
            return new Tls(
                    SslContextBuilder.forServer(keys)
                            .trustManager(trust)
                            .clientAuth(ClientAuth.REQUIRE)
                            .protocols(protocols)
                            .build(),
                    SslContextBuilder.forClient()
                            .keyManager(keys)
                            .trustManager(trust)
                            .endpointIdentificationAlgorithm(null)
                            .protocols(protocols)
                            .build());
        }
    }

    private final @Nullable Supplier<Tls> tls;
    private final List<String> secrets;
    private final AuthLevel presentedLevel;
    private final AuthLevel requiredLevel;

    /**
     * @param tls called for each connection, so that certificates can be renewed; null disables TLS
     * @param secrets outgoing connections use the first, and incoming connections may use any, so
     *     that secrets can be rotated
     */
    public PeerAuthenticator(@Nullable Supplier<Tls> tls, List<String> secrets, Rollout rollout) {
        this.tls = tls;
        this.secrets = List.copyOf(secrets);
        AuthLevel withoutTls = secrets.isEmpty() ? AuthLevel.UNAUTHENTICATED : AuthLevel.SECRET;
        AuthLevel stronger = tls == null ? withoutTls : AuthLevel.CERTIFICATE;
        AuthLevel weaker = tls == null ? AuthLevel.UNAUTHENTICATED : withoutTls;
        this.presentedLevel = rollout == Rollout.ACCEPT ? weaker : stronger;
        this.requiredLevel = rollout == Rollout.REQUIRE ? stronger : weaker;
    }

    /**
     * Adds authentication to an outgoing connection. Writes are deferred until the other side is
     * authenticated.
     */
    void secureOutgoing(NetSocket socket) {
        ChannelPipeline pipeline = pipeline(socket);
        switch (presentedLevel) {
            case UNAUTHENTICATED -> {}
            case SECRET -> pipeline.addFirst(SharedSecretHandshake.forCaller(secrets.getFirst()));
            case CERTIFICATE ->
                    pipeline.addFirst(
                            Objects.requireNonNull(tls)
                                    .get()
                                    .clientContext()
                                    .newHandler(pipeline.channel().alloc()));
        }
    }

    /**
     * Adds authentication to an incoming connection. The first byte received selects the mechanism.
     */
    void secureIncoming(NetSocket socket) {
        pipeline(socket)
                .addFirst(
                        new ByteToMessageDecoder() {
                            @Override
                            protected void decode(
                                    ChannelHandlerContext context, ByteBuf in, List<Object> out) {
                                int firstByte = in.getUnsignedByte(in.readerIndex());
                                if (firstByte == TLS_HANDSHAKE && tls != null) {
                                    context.pipeline()
                                            .replace(
                                                    this,
                                                    "tls",
                                                    tls.get()
                                                            .serverContext()
                                                            .newHandler(context.alloc()));
                                } else if (firstByte == SharedSecretHandshake.MARKER
                                        && !secrets.isEmpty()) {
                                    context.pipeline()
                                            .replace(
                                                    this,
                                                    "secret",
                                                    SharedSecretHandshake.forListener(secrets));
                                } else {
                                    context.pipeline().remove(this);
                                }
                            }
                        });
    }

    /**
     * Returns an error message if an incoming connection lacks the required credential, and
     * otherwise null. Checking that the handler exists is enough, because it passes on no data
     * before authentication.
     */
    @Nullable String missingCredentialError(NetSocket socket) {
        boolean hasCertificate = pipeline(socket).get(SslHandler.class) != null;
        boolean hasSecret = pipeline(socket).get(SharedSecretHandshake.class) != null;
        return switch (requiredLevel) {
            case UNAUTHENTICATED -> null;
            case SECRET ->
                    hasCertificate || hasSecret
                            ? null
                            : "this cluster requires its secret: give --secret-file";
            case CERTIFICATE ->
                    hasCertificate
                            ? null
                            : "this cluster requires TLS: give --tls.cert, --tls.key and --tls.ca";
        };
    }

    /** Whether the other side's certificate is issued for the node. Always true without TLS. */
    static boolean matchesNodeId(NetSocket socket, NodeId node) {
        SslHandler tlsHandler = pipeline(socket).get(SslHandler.class);
        try {
            return tlsHandler == null
                    || isIssuedFor(
                            (X509Certificate)
                                    tlsHandler.engine().getSession().getPeerCertificates()[0],
                            node);
        } catch (SSLPeerUnverifiedException _) {
            return false;
        }
    }

    /** Describes an authentication failure. Returns null for any other exception. */
    static @Nullable String authenticationError(Throwable failure) {
        return switch (failure instanceof DecoderException ? failure.getCause() : failure) {
            case NotSslRecordException _ -> "the other side does not use TLS";
            case SSLHandshakeException cause -> "TLS failed: " + cause.getMessage();
            case GeneralSecurityException cause -> cause.getMessage();
            case null, default -> null;
        };
    }

    /**
     * Whether the first label of one of the certificate's names is the node's id, or a wildcard
     * that matches it. Ids contain no dots.
     */
    public static boolean isIssuedFor(X509Certificate certificate, NodeId node) {
        return namesOf(certificate).stream()
                .map(name -> name.toLowerCase(Locale.ROOT).split("\\.", -1)[0])
                .anyMatch(label -> matches(label, node.value()));
    }

    private static boolean matches(String label, String id) {
        int star = label.indexOf('*');
        return star < 0
                ? label.equals(id)
                : id.startsWith(label.substring(0, star))
                        && id.substring(star).endsWith(label.substring(star + 1));
    }

    /** A certificate's common name and DNS names. */
    public static Set<String> namesOf(X509Certificate certificate) {
        Set<String> names = new TreeSet<>(Set.of(commonNameOf(certificate)));
        try {
            Collection<List<?>> alternativeNames = certificate.getSubjectAlternativeNames();
            int dnsNameType = 2;
            if (alternativeNames != null) {
                alternativeNames.stream()
                        .filter(name -> name.getFirst().equals(dnsNameType))
                        .forEach(name -> names.add(name.get(1).toString()));
            }
        } catch (CertificateParsingException _) {
            return Set.of();
        }
        return Collections.unmodifiableSet(names);
    }

    /** The most specific CN of a certificate's subject, or an empty string if it has none. */
    public static String commonNameOf(X509Certificate certificate) {
        try {
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().reversed().stream()
                            .filter(part -> part.getType().equals("CN"))
                            .map(part -> part.getValue().toString())
                            .findFirst()
                            .orElse("");
        } catch (InvalidNameException _) {
            return "";
        }
    }

    private static ChannelPipeline pipeline(NetSocket socket) {
        return VertxInternals.channel(socket).pipeline();
    }
}
