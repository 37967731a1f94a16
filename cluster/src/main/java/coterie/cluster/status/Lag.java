package coterie.cluster.status;

import coterie.ring.NodeId;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Acknowledged writes that a member may lack. The component names are JSON fields of a report.
 *
 * @param millis for how long that has been known. A restart resets it, except for hints
 */
public record Lag(String member, Kind kind, long millis) {

    /** A younger write to a responsive member counts as in flight. */
    public static final long IN_FLIGHT_MILLIS = 3_000;

    /** The writes in question. */
    public enum Kind {
        /** Ordinary writes for which a hint or a pending repair is stored. */
        RECORDED,
        /** Ordinary writes whose coordinator may have stopped before it stored a hint. */
        ORDINARY,
        STRONG,
        METADATA
    }

    public static Lag ofNanos(NodeId member, Kind kind, long nanos) {
        return new Lag(member.value(), kind, nanos / 1_000_000);
    }

    /** The longest lag of these members. It is rounded up, so that only 0 means none. */
    public static long longestSeconds(List<Lag> lags, List<NodeId> members) {
        return lags.stream()
                .filter(lag -> members.contains(new NodeId(lag.member)))
                .mapToLong(lag -> Math.max(1, Math.ceilDiv(lag.millis, 1_000)))
                .max()
                .orElse(0);
    }

    /** Returns the longest lag of each member and kind, sorted by both. */
    public static List<Lag> longest(List<Lag> lags) {
        return lags.stream()
                .collect(
                        Collectors.toMap(
                                lag -> new Lag(lag.member, lag.kind, 0),
                                lag -> lag,
                                (first, second) -> first.millis >= second.millis ? first : second))
                .values()
                .stream()
                .sorted(Comparator.comparing(Lag::member).thenComparing(Lag::kind))
                .toList();
    }
}
