package coterie.server;

import coterie.cluster.membership.JoinCodec;
import coterie.cluster.membership.JoinRequest;
import coterie.cluster.membership.JoinResponse;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.transport.NonMemberCall;
import coterie.cluster.transport.PeerAuthenticator;
import coterie.cluster.transport.status.RejectionReason;
import coterie.config.FileProblem;
import coterie.config.NodeIdentity;
import coterie.node.RemovalGuard;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.server.directory.RefusedDirectory;
import coterie.server.directory.StartException;
import coterie.storage.binary.MalformedException;
import coterie.storage.lmdb.LockedDirectory;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends this node's join request to a member of a running cluster. It retries while the cluster
 * cannot accept the request yet. Any other failure aborts start-up.
 */
final class JoinClient {

    /**
     * How long to retry while another ring change is in progress or no majority of voters is
     * reachable.
     */
    static final Duration TIMEOUT = Duration.ofMinutes(5);

    private static final Logger LOG = LoggerFactory.getLogger(JoinClient.class);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    /** Exceeds the longest time that a member takes to respond. */
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(40);

    private final HostPort memberAddress;
    private final byte[] encodedRequest;
    private final PeerAuthenticator authenticator;

    private JoinClient(
            HostPort memberAddress, byte[] encodedRequest, PeerAuthenticator authenticator) {
        this.authenticator = authenticator;
        this.memberAddress = memberAddress;
        this.encodedRequest = encodedRequest;
    }

    /**
     * Blocks until the cluster has accepted this node.
     *
     * @throws StartException if the node cannot join
     */
    static JoinResponse.Joined join(
            NodeIdentity identity,
            NodeIdentity.Join join,
            LockedDirectory directory,
            PeerAuthenticator authenticator)
            throws StartException {
        // Check the ports first: once the node is a member, the cluster relies on it to start.
        requireFreePort(identity.peer(), "listen for peers");
        requireFreePort(identity.http(), "listen for clients");
        JoinRequest request = request(identity, join, directory);
        JoinClient client =
                new JoinClient(join.contact(), JoinCodec.encode(request), authenticator);
        Vertx vertx = EventLoops.vertx(1);
        try {
            return client.sendWithRetries(vertx, identity.id(), directory.directoryId());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException("cannot join: interrupted", e);
        } finally {
            var _ = vertx.close();
        }
    }

    private static JoinRequest request(
            NodeIdentity identity, NodeIdentity.Join join, LockedDirectory directory) {
        return new JoinRequest(
                new Member(
                        identity.id(),
                        identity.zone(),
                        join.standby() ? 0 : 1,
                        Objects.requireNonNullElse(identity.region(), Member.HOME_REGION)),
                Wildcards.resolve(identity, identity.peer(), Map.of()),
                join.replaces(),
                directory.cluster(),
                JoinCodec.formats(),
                ClusterVersion.LATEST.metadataFormat(),
                identity.region() != null,
                RefusedDirectory.idOf(directory));
    }

    private static void requireFreePort(HostPort address, String purpose) throws StartException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(address.host(), address.port()));
        } catch (IOException e) {
            throw new StartException(
                    "cannot " + purpose + " at " + address + ": " + FileProblem.reason(e), e);
        }
    }

    private JoinResponse.Joined sendWithRetries(Vertx vertx, NodeId self, long directoryId)
            throws StartException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        String lastLogged = "";
        while (true) {
            String problem;
            switch (sendOnce(vertx)) {
                case JoinResponse.Joined joined -> {
                    return joined;
                }
                case JoinResponse.Rejected rejected -> {
                    if (rejected.reason() == JoinResponse.Reason.REPLACED_DIRECTORY) {
                        throw new StartException.Refused(
                                RemovalGuard.replacementReason(self, directoryId));
                    }
                    problem = memberAddress + " says: " + rejected.detail();
                    if (!rejected.reason().isRetryable() || System.nanoTime() - deadline > 0) {
                        throw new StartException("cannot join: " + problem);
                    }
                }
            }
            if (!problem.equals(lastLogged)) {
                LOG.info("cannot join yet; retrying for {} min: {}", TIMEOUT.toMinutes(), problem);
                lastLogged = problem;
            }
            Thread.sleep(RETRY_PAUSE);
        }
    }

    private JoinResponse sendOnce(Vertx vertx) throws StartException, InterruptedException {
        try {
            byte[] response =
                    NonMemberCall.send(
                                    vertx,
                                    authenticator,
                                    memberAddress,
                                    encodedRequest,
                                    RESPONSE_TIMEOUT)
                            .toCompletionStage()
                            .toCompletableFuture()
                            .get();
            return JoinCodec.decodeResponse(response);
        } catch (MalformedException e) {
            throw new StartException(
                    "cannot join: "
                            + memberAddress
                            + " sent an invalid response: "
                            + e.getMessage(),
                    e);
        } catch (ExecutionException e) {
            Throwable cause = e.getCause() == null ? e : e.getCause();
            if (cause instanceof NonMemberCall.Failure failure
                    && (failure.rejection() == RejectionReason.NO_ANSWER
                            || failure.rejection() == RejectionReason.OVERLOADED)) {
                return new JoinResponse.Rejected(
                        JoinResponse.Reason.NOT_COMMITTED, String.valueOf(failure.getMessage()));
            }
            throw new StartException(
                    "cannot join: "
                            + cause.getMessage()
                            + "; it is safe to run the same command again",
                    cause);
        }
    }
}
