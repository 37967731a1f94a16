package coterie.cluster.transport;

import java.util.function.Consumer;

/**
 * Handles requests from nodes that are not members or do not yet know that they are, such as
 * joining nodes. The caller has passed the {@link PeerAuthenticator}, and nothing else is known
 * about it.
 */
@FunctionalInterface
public interface NonMemberListener {

    int MAX_REQUEST_BYTES = NonMemberFrame.MAX_REQUEST_BYTES;

    int MAX_RESPONSE_BYTES = NonMemberFrame.MAX_RESPONSE_BYTES;

    /**
     * Handles a request. Runs on any shard's event loop, and must not block. An exception stops the
     * node, so an invalid request must get an error response instead.
     *
     * @param request at most {@link #MAX_REQUEST_BYTES}
     * @param remoteAddress the caller's address, for logging
     * @param onResponse sends the response, and may be called later and from any thread. Only the
     *     first call counts. It is ignored after {@link PeerSettings.Limits#responseTimeout()}, or
     *     if the caller has disconnected. A response longer than {@link #MAX_RESPONSE_BYTES} is
     *     replaced with a rejection.
     */
    void onRequest(byte[] request, String remoteAddress, Consumer<byte[]> onResponse);
}
