package coterie.replication.report;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.replication.api.Failure.ReplicaState;
import coterie.replication.api.Reports;
import coterie.replication.message.Reply;
import coterie.replication.message.ReportRequest;
import coterie.replication.shard.Calls;
import coterie.replication.shard.Operation;
import coterie.replication.shard.ShardContext;
import coterie.ring.NodeId;
import coterie.storage.Mailbox;
import java.util.function.Consumer;

/** Asks members for their reports, and answers for this node. */
public final class Reporting implements Reports {

    private final ShardContext shard;
    private final Mailbox mailbox;
    private Reporter reporter = (_, listener) -> listener.accept(Report.none(ReplicaState.FAILED));

    public Reporting(ShardContext shard, Mailbox mailbox) {
        this.shard = shard;
        this.mailbox = mailbox;
    }

    @Override
    public void answerBy(Reporter given) {
        mailbox.post(() -> reporter = given);
    }

    @Override
    public void ask(NodeId member, String topic, long timeoutNanos, Consumer<Report> listener) {
        mailbox.post(() -> new Inquiry(member, timeoutNanos, listener).start(topic));
    }

    /** Answers another member. */
    public void serve(NodeId from, ReportRequest request) {
        own(request.topic(), report -> shard.reply(from, reply(request.id(), report)));
    }

    private void own(String topic, Consumer<Report> listener) {
        reporter.report(topic, report -> mailbox.post(() -> listener.accept(report)));
    }

    private Reply reply(long id, Report report) {
        return report.state() == ReplicaState.OK
                        && report.text().getBytes(UTF_8).length <= MAX_BYTES
                ? new Reply.Reported(id, shard.epoch(), report.text())
                : new Reply.Refused(id, shard.epoch(), Reply.Reason.UNSUPPORTED);
    }

    /** One question to one member. */
    private final class Inquiry extends Operation implements Calls.Asker<Reply.Reported> {

        private final NodeId member;
        private final Consumer<Report> listener;

        Inquiry(NodeId member, long timeoutNanos, Consumer<Report> listener) {
            super(shard, timeoutNanos);
            this.member = member;
            this.listener = listener;
        }

        void start(String topic) {
            armDeadline();
            if (member.equals(shard().self())) {
                own(topic, this::finish);
            } else if (!shard().isInReach(member)
                    || !ask(member, id -> new ReportRequest(id, shard().epoch(), topic), this)) {
                failed(member, ReplicaState.UNREACHABLE);
            }
        }

        @Override
        public void answered(NodeId from, Reply.Reported reply) {
            finish(Report.of(reply.text()));
        }

        @Override
        public void failed(NodeId to, ReplicaState state) {
            finish(Report.none(state));
        }

        @Override
        protected void expired() {
            failed(member, ReplicaState.TIMEOUT);
        }

        private void finish(Report report) {
            if (!hasEnded()) {
                end();
                listener.accept(report);
            }
        }
    }
}
