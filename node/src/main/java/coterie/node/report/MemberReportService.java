package coterie.node.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ReportService;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;
import java.util.function.Consumer;

/** Requests status reports from members, and serves this node's own. */
public final class MemberReportService implements ReportService {

    private final ShardContext shard;
    private final Mailbox mailbox;
    private Reporter reporter =
            (_, listener) -> listener.accept(Report.unavailable(ReplicaState.FAILED));

    private CheckHandler checkHandler = (_, _, _) -> false;

    /** Serves the topics with which a member checks this node, instead of the reporter. */
    public interface CheckHandler {
        /**
         * Returns false if the topic is not a check. Otherwise calls the listener on any thread.
         */
        boolean tryServe(NodeId from, String topic, Consumer<Report> listener);
    }

    public MemberReportService(ShardContext shard, Mailbox mailbox) {
        this.shard = shard;
        this.mailbox = mailbox;
    }

    /** Call this before the node starts. */
    public void setCheckHandler(CheckHandler handler) {
        checkHandler = handler;
    }

    @Override
    public void setReporter(Reporter newReporter) {
        mailbox.post(() -> reporter = newReporter);
    }

    @Override
    public void requestReport(
            NodeId member, String topic, long timeoutNanos, Consumer<Report> listener) {
        mailbox.post(() ->
                new PeerCall(shard, member, timeoutNanos)
                        .onlyIfReachable()
                        .send(
                                id -> new ReportRequest(id, shard.epoch(), topic),
                                reply -> listener.accept(Report.of(reply.text())),
                                failure -> listener.accept(Report.unavailable(failure.state()))));
    }

    /** Responds to a member, which may be this node. */
    public void serve(NodeId from, ReportRequest request) {
        Consumer<Report> listener =
                report -> mailbox.post(() -> shard.reply(from, reply(from, request.id(), report)));
        if (!checkHandler.tryServe(from, request.topic(), listener)) {
            reporter.report(request.topic(), listener);
        }
    }

    private PeerReply reply(NodeId to, long id, Report report) {
        boolean fits = to.equals(shard.self()) || report.text().getBytes(UTF_8).length <= MAX_BYTES;
        return report.state() == ReplicaState.OK && fits
                ? new ReportRequest.ReportReply(id, shard.epoch(), report.text())
                : new PeerReply.Refused(id, shard.epoch(), PeerReply.Reason.UNSUPPORTED);
    }
}
