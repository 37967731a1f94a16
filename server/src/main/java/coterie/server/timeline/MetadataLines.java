package coterie.server.timeline;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.MemberDirectories;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.Membership;
import coterie.ring.MissedChanges;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.PendingRingChange.PostponedChange;
import coterie.ring.RingChange;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Describes the difference between two versions of the cluster metadata. They need not be
 * consecutive, because a node that catches up skips versions.
 */
final class MetadataLines {

    private MetadataLines() {}

    static List<String> between(ClusterMetadata before, ClusterMetadata after) {
        List<String> lines = new ArrayList<>();
        Membership from = before.membership();
        Membership to = after.membership();
        if (!from.epoch().equals(to.epoch())) {
            lines.add(ring(from, to));
        }
        if (!from.pendingDrops().isEmpty() && to.pendingDrops().isEmpty()) {
            lines.add("all members have dropped the partitions that they no longer replicate");
        }
        lines.addAll(missedChanges(from.missedChanges(), to.missedChanges()));
        after.losses()
                .damaged()
                .forEach((member, partitions) -> {
                    if (!before.losses().damagedOn(member).containsAll(partitions)) {
                        lines.add(
                                member
                                        + " has reported damage; partitions to repair: "
                                        + partitions.size());
                    }
                });
        if (!before.losses().lost().isEmpty() && after.losses().lost().isEmpty()) {
            lines.add("the lost ranges were accepted");
        }
        Epoch lossAcceptedAt = after.strong().lossAcceptedAt();
        if (lossAcceptedAt != null && !lossAcceptedAt.equals(before.strong().lossAcceptedAt())) {
            lines.add("a loss of strong keys was accepted at ring epoch " + lossAcceptedAt);
        }
        if (before.version() != after.version()
                || before.isDrainingHints() != after.isDrainingHints()) {
            lines.add(
                    "the upgrade to cluster version "
                            + name(after.version())
                            + (after.isDrainingHints()
                                    ? " waits for hints and repairs"
                                    : " is final"));
        }
        for (NodeId member : to.states().keySet()) {
            MemberDirectories.Registration takeover = after.directories().lastTakeoverOf(member);
            if (takeover != null && takeover.current() != before.directories().currentOf(member)) {
                lines.add(takeover(member, takeover));
            }
        }
        return lines;
    }

    private static List<String> missedChanges(MissedChanges from, MissedChanges to) {
        if (!from.skipped().containsAll(to.skipped())) {
            return List.of("the ring change continues without " + to.skipped());
        }
        return !from.uncompared().isEmpty() && to.uncompared().isEmpty()
                ? List.of("no member is behind a ring change any more")
                : List.of();
    }

    private static String takeover(NodeId member, MemberDirectories.Registration registration) {
        return "the data directory %s has taken the place of %s as %s"
                .formatted(
                        HexFormat.of().toHexDigits(registration.current()),
                        HexFormat.of().toHexDigits(registration.replaced().getFirst()),
                        member);
    }

    static String summary(ClusterMetadata metadata) {
        Membership membership = metadata.membership();
        PendingRingChange pending = membership.pendingChange();
        return "cluster version %s, ring epoch %s, members %s%s"
                .formatted(
                        name(metadata.version()),
                        membership.epoch(),
                        membership.states().keySet(),
                        pending == null ? "" : "; " + step(pending));
    }

    private static String name(ClusterVersion version) {
        return version.name().substring(1).replace('_', '.');
    }

    private static String ring(Membership from, Membership to) {
        List<String> facts = new ArrayList<>();
        PendingRingChange previous = from.pendingChange();
        PendingRingChange pending = to.pendingChange();
        boolean isNext = from.epoch().next().equals(to.epoch());
        if (!isNext) {
            facts.add("caught up from epoch " + from.epoch());
        }
        if (isNext && previous != null && pending == null) {
            boolean isComplete = previous.step() == PendingRingChange.Step.SWITCH;
            String undone = to.hasChange() ? " is undone" : " is cancelled";
            facts.add(name(previous.change()) + (isComplete ? " is complete" : undone));
        } else {
            to.ring().members().stream()
                    .filter(member -> !from.ring().members().contains(member))
                    .forEach(member -> facts.add(member.id() + " now has " + place(member)));
            to.formerMembers().stream()
                    .filter(member -> !from.formerMembers().contains(member))
                    .forEach(member -> facts.add(member + " is no longer a member"));
        }
        facts.add(pending == null ? "the members are " + to.states().keySet() : step(pending));
        PostponedChange postponed = to.postponedChange();
        if (postponed != null) {
            facts.add(name(postponed.change()) + " waits until its members work");
        }
        return "ring epoch " + to.epoch() + ": " + String.join("; ", facts);
    }

    private static String step(PendingRingChange pending) {
        return name(pending.change())
                + switch (pending.step()) {
                    case BEGIN -> pending.isCancelled() ? " is being rolled back" : " has begun";
                    case SWITCH -> " has switched reads to the new ring";
                };
    }

    private static String name(RingChange change) {
        String subjects =
                change.parts().stream()
                        .map(MetadataLines::subject)
                        .collect(Collectors.joining(", "));
        return switch (change.parts().getFirst()) {
            case RingChange.Join _ -> "the join of " + subjects;
            case RingChange.Leave _ -> "the departure of " + subjects;
            case RingChange.Remove _ -> "the removal of " + subjects;
            case RingChange.Replace replace ->
                    "the replacement of " + replace.replaced() + " by " + replace.subject();
            case RingChange.Reshape _, RingChange.Several _ -> "the change of " + subjects;
        };
    }

    private static String subject(RingChange part) {
        Member member = part.newMember();
        return part.subject() + (member == null ? "" : " (" + place(member) + ")");
    }

    private static String place(Member member) {
        return "weight %s, zone %s, region %s"
                .formatted(member.weight(), member.zone(), member.region());
    }
}
