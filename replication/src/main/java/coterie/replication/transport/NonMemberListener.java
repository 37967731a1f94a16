package coterie.replication.transport;

import java.util.function.Consumer;

/**
 * Handles requests from nodes that are not members or do not yet know that they are, such as
 * joining nodes. The caller has passed the {@link PeerAuthenticator}, and nothing else is known
 * about it.
 */
@FunctionalInterface
public interface NonMemberListener {

    /** The longest request, in bytes. */
    int MAX_REQUEST_BYTES = NonMemberFrame.MAX_REQUEST_BYTES;

    /** The longest answer, in bytes. */
    int MAX_RESPONSE_BYTES = NonMemberFrame.MAX_RESPONSE_BYTES;

    /**
     * A stranger asks. Called as a task of any of the shards' loops; it must not tarry. What it
     * throws stops the node, as whatever a task throws does; a request that makes no sense is to be
     * expected, and wants an answer that says so.
     *
     * @param request what it asks, at most {@link #MAX_REQUEST_BYTES}
     * @param remoteAddress where it asks from, for the log
     * @param onResponse takes the answer, at most {@link #MAX_RESPONSE_BYTES}, on any thread, then
     *     or later. Only the first one counts, and only within {@link
     *     PeerSettings.Limits#responseTimeout()}; after that, and once the stranger has hung up, it
     *     is thrown away. Where it is longer the stranger is rejected
     */
    void onRequest(byte[] request, String remoteAddress, Consumer<byte[]> onResponse);
}
