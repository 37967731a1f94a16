package coterie.replication.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.ReportService;
import coterie.replication.shard.PeerCall;
import coterie.replication.shard.ShardContext;
import coterie.replication.transport.message.PeerReply;
import coterie.replication.transport.message.PeerRequest.ReportRequest;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;
import java.util.function.Consumer;

/** Requests status reports from members, and serves this node's own. */
public final class MemberReportService implements ReportService {

    private final ShardContext shard;
    private final Mailbox mailbox;
    private Reporter reporter =
            (_, listener) -> listener.accept(Report.unavailable(ReplicaState.FAILED));

    public MemberReportService(ShardContext shard, Mailbox mailbox) {
        this.shard = shard;
        this.mailbox = mailbox;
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
                        .onlyIfResponsive()
                        .send(
                                id -> new ReportRequest(id, shard.epoch(), topic),
                                reply -> listener.accept(Report.of(reply.text())),
                                failure -> listener.accept(Report.unavailable(failure.state()))));
    }

    /** Responds to a member, which may be this node. */
    public void serve(NodeId from, ReportRequest request) {
        reporter.report(
                request.topic(),
                report -> mailbox.post(() -> shard.reply(from, reply(from, request.id(), report))));
    }

    private PeerReply reply(NodeId to, long id, Report report) {
        boolean fits = to.equals(shard.self()) || report.text().getBytes(UTF_8).length <= MAX_BYTES;
        return report.state() == ReplicaState.OK && fits
                ? new PeerReply.ReportReply(id, shard.epoch(), report.text())
                : new PeerReply.Refused(id, shard.epoch(), PeerReply.Reason.UNSUPPORTED);
    }
}
