package coterie.consensus.member;

import coterie.consensus.Effects;
import coterie.consensus.LogMessage;
import coterie.consensus.LogState;
import coterie.consensus.Notice;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;

/** Collects the effects of one input. */
public final class Turn {

    private final long nowNanos;
    private final List<LogState.Write> persist = new ArrayList<>();
    private final List<Effects.Send> sends = new ArrayList<>();
    private final List<Notice> notices = new ArrayList<>();
    private final List<Enum<?>> events = new ArrayList<>();

    public Turn(long nowNanos) {
        this.nowNanos = nowNanos;
    }

    /** When it is. */
    public long nowNanos() {
        return nowNanos;
    }

    public void persist(Persist record) {
        persist.add(record);
    }

    public void send(NodeId to, LogMessage message) {
        sends.add(new Effects.Send(to, message));
    }

    public void send(Iterable<NodeId> nodes, LogMessage message) {
        nodes.forEach(node -> send(node, message));
    }

    public void tell(Notice notice) {
        notices.add(notice);
    }

    public void mark(LogEvent event) {
        events.add(event);
    }

    public Effects effects() {
        return new Effects(persist, new Effects.Then(sends, notices, events));
    }
}
