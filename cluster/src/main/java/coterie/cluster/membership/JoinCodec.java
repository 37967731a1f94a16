package coterie.cluster.membership;

import coterie.cluster.membership.JoinResponse.Joined;
import coterie.cluster.membership.JoinResponse.Reason;
import coterie.cluster.membership.JoinResponse.Rejected;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.paxos.PaxosCodec;
import coterie.consensus.Snapshot;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;

/**
 * Encodes and decodes {@link JoinRequest} and {@link JoinResponse}. The format version comes first,
 * then the components in order. An absent string is encoded as empty. Fields that later versions
 * append are ignored.
 */
public final class JoinCodec {

    /** The encoding's version. */
    static final int FORMAT = 1;

    /** Marks a request to join outside the home region. */
    private static final int REGION_FORMAT = 2;

    /** The length at which a rejection's explanation is truncated. */
    static final int MAX_DETAIL_LENGTH = 1_000;

    private static final int JOINED = 1;
    private static final int REJECTED = 2;

    private JoinCodec() {}

    /** The formats that this build can read. */
    public static JoinRequest.Formats formats() {
        return new JoinRequest.Formats(
                MetadataCodec.STATE_FORMAT, MetadataCodec.COMMAND_FORMAT, PaxosCodec.FORMAT);
    }

    public static byte[] encode(JoinRequest request) {
        Output out = new Output();
        out.u8(request.member().isInHomeRegion() ? FORMAT : REGION_FORMAT);
        out.text(request.member().id().value());
        out.text(request.member().zone());
        out.varint(request.member().weight());
        HostPort http = request.address().http();
        out.text(request.address().peer().toString());
        out.text(http == null ? "" : http.toString());
        NodeId replaces = request.replaces();
        out.text(replaces == null ? "" : replaces.value());
        ClusterId cluster = request.cluster();
        out.text(cluster == null ? "" : cluster.value());
        out.u8(request.formats().state());
        out.u8(request.formats().command());
        out.u8(request.formats().log());
        out.u8(request.newestMetadataFormat());
        DirectoryId directory = request.directory();
        if (request.namesRegion() || directory != null) {
            out.text(request.namesRegion() ? request.member().region() : "");
        }
        if (directory != null) {
            directory.encode(out);
        }
        return out.toBytes();
    }

    /**
     * Decodes a request.
     *
     * @throws MalformedException if the bytes are not a valid request of this format version
     */
    public static JoinRequest decodeRequest(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        checkFormat("join request", in.u8(), REGION_FORMAT);
        try {
            NodeId id = new NodeId(in.text());
            String zone = in.text();
            int weight = Math.clamp(in.varint(), -1, Integer.MAX_VALUE);
            HostPort peer = HostPort.parse(in.text());
            String http = in.text();
            String replaces = in.text();
            String cluster = in.text();
            JoinRequest.Formats formats = new JoinRequest.Formats(in.u8(), in.u8(), in.u8());
            int newestMetadataFormat = in.u8();
            String region = in.remaining() == 0 ? "" : in.text();
            return new JoinRequest(
                    new Member(id, zone, weight, region.isEmpty() ? Member.HOME_REGION : region),
                    new MemberAddress(peer, http.isEmpty() ? null : HostPort.parse(http)),
                    replaces.isEmpty() ? null : new NodeId(replaces),
                    cluster.isEmpty() ? null : new ClusterId(cluster),
                    formats,
                    newestMetadataFormat,
                    !region.isEmpty(),
                    DirectoryId.decodeIfPresent(in));
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    public static byte[] encode(JoinResponse response) {
        Output out = new Output();
        out.u8(FORMAT);
        switch (response) {
            case Joined joined -> {
                out.u8(JOINED);
                out.text(joined.cluster().value());
                PaxosCodec.encode(joined.logSnapshot(), out);
            }
            case Rejected rejected -> {
                String detail = rejected.detail();
                out.u8(REJECTED);
                out.u8(rejected.reason().code());
                out.text(detail.substring(0, Math.min(detail.length(), MAX_DETAIL_LENGTH)));
            }
        }
        return out.toBytes();
    }

    /**
     * Decodes a response, without validating the metadata in its snapshot.
     *
     * @throws MalformedException if the bytes are not a valid response of this format version
     */
    public static JoinResponse decodeResponse(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        checkFormat("join response", in.u8(), FORMAT);
        int kind = in.u8();
        return switch (kind) {
            case JOINED -> decodeJoined(in);
            case REJECTED -> new Rejected(Reason.of(in.u8()), in.text());
            default -> throw new MalformedException("unknown join response kind " + kind);
        };
    }

    private static Joined decodeJoined(Input in) throws MalformedException {
        ClusterId cluster;
        try {
            cluster = new ClusterId(in.text());
        } catch (IllegalArgumentException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
        Snapshot log = PaxosCodec.decode(in).snapshot();
        if (log == null) {
            throw new MalformedException("the join response has no metadata log snapshot");
        }
        return new Joined(cluster, log);
    }

    private static void checkFormat(String messageName, int format, int newest)
            throws MalformedException {
        if (format < FORMAT || format > newest) {
            throw new MalformedException(
                    "a "
                            + messageName
                            + " of format "
                            + format
                            + "; this version supports "
                            + newest);
        }
    }
}
