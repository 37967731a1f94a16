package coterie.console;

import coterie.console.SafetyAssessment.Reason;
import coterie.console.SafetyAssessment.Verdict;
import coterie.http.document.CorruptionDocument;
import coterie.http.document.HintsDocument;
import coterie.replication.api.Health;
import coterie.replication.api.StrongStatus;
import coterie.replication.membership.ClockStatus;
import coterie.storage.map.IdSpace;
import java.util.List;
import java.util.function.Consumer;

/** Finds the problems in one member's report, each with its remedy. */
final class MemberAssessment {

    private MemberAssessment() {}

    static void check(String name, SafetyReport report, List<Reason> reasons) {
        checkCorruption(name, report, reasons);
        checkReport(name, report, reasons);
        report.bucketsShortOfIdSpace().forEach(bucket -> reasons.add(idSpaceWarning(name, bucket)));
        checkClock(name, report.clock(), text -> reasons.add(new Reason(Verdict.DEGRADED, text)));
    }

    private static void checkReport(String name, SafetyReport report, List<Reason> reasons) {
        Consumer<String> reportDegraded =
                text -> reasons.add(new Reason(Verdict.DEGRADED, name + text));
        checkDisk(report, reportDegraded);
        if (!report.ready() || report.health() == Health.STOPPING) {
            reportDegraded.accept(" is starting or stopping. Wait for it.");
        }
        if (!report.awaitedMembers().isEmpty()) {
            reportDegraded.accept(
                    " runs on a copied data directory, and waits for "
                            + String.join(", ", report.awaitedMembers())
                            + " to confirm that it is current. Start those members, or see 'coterie trust --help'.");
        }

        if (report.divergedUpdates() > 0) {
            reportDegraded.accept(
                    " rejected "
                            + pluralize(report.divergedUpdates(), "update")
                            + " that conflicted with its data. Keep its data directory, and report a bug.");
        }
        if (report.full()) {
            reportDegraded.accept(
                    " has a full disk and rejects writes. Add disk space, or delete data.");
        }
        for (HintsDocument.Target hints : report.hints()) {
            reportDegraded.accept(
                    " holds "
                            + pluralize(hints.hints(), "hint")
                            + " for "
                            + hints.target()
                            + ". Delivery is automatic once that member accepts writes.");
        }
        StrongStatus strong = report.strong();
        if (strong.lostPartitions() > 0) {
            reasons.add(
                    new Reason(
                            Verdict.AT_RISK,
                            name
                                    + " finds too few replicas of the strong keys in "
                                    + pluralize(strong.lostPartitions(), "partition")
                                    + ". Bring back the lost disks, or see 'coterie accept-loss --help'."));
        } else if (strong.learningPartitions() > 0) {
            reportDegraded.accept(
                    " is fetching the strong keys of "
                            + pluralize(strong.learningPartitions(), "partition")
                            + ". Wait before you stop another node.");
        }
        if (strong.unrepairedKeys() > 0) {
            reportDegraded.accept(
                    " could not repair "
                            + pluralize(strong.unrepairedKeys(), "strong key")
                            + ". Check that all members can reach each other.");
        }
    }

    private static void checkDisk(SafetyReport report, Consumer<String> reportDegraded) {
        if (!report.stoppedPartitions().isEmpty() && report.corruption().shards().isEmpty()) {
            reportDegraded.accept(
                    " has a shard whose disk has failed. Check the disk, then restart it.");
        } else if (report.health().isDiskFault()) {
            reportDegraded.accept(diskFault(report.health()));
        }
    }

    /** The text that follows the member's name. */
    static String diskFault(Health health) {
        String cause =
                switch (health) {
                    case DISK_SLOW ->
                            "a slow disk: its syncs take far longer than those of its peers";
                    case DISK_HUNG -> "a hung disk: a sync does not return";
                    default -> "a failed disk: writes return errors";
                };
        return " has " + cause + ". Check the disk, or replace the node.";
    }

    private static Reason idSpaceWarning(String name, String bucket) {
        return new Reason(
                Verdict.SAFE,
                ("A map in the bucket '%s' has used over %s%% of its space for request ids."
                                + " The log of %s names it. Keep all members and anti-entropy repair"
                                + " running, or spread the increments over several keys.")
                        .formatted(bucket, IdSpace.WARNING_PERCENT, name));
    }

    private static void checkCorruption(String name, SafetyReport report, List<Reason> reasons) {
        CorruptionDocument corruption = report.corruption();
        String remedy =
                corruption.waitsFor().isEmpty()
                        ? "See its log."
                        : "To refill it, the node waits for %s. Start or remove those members."
                                .formatted(String.join(", ", corruption.waitsFor()));
        for (CorruptionDocument.Shard shard : corruption.shards()) {
            reasons.add(
                    new Reason(
                            Verdict.DEGRADED,
                            "%s has a corrupt %s: %s. %s"
                                    .formatted(name, shard.file(), shard.problem(), remedy)));
        }
        if (report.unrepairedRows() > 0) {
            reasons.add(
                    new Reason(
                            Verdict.DEGRADED,
                            "%s has %s. Keep the other replicas running until the repair finishes."
                                    .formatted(
                                            name,
                                            pluralize(report.unrepairedRows(), "corrupt row"))));
        }
        if (!corruption.setAside().isEmpty()) {
            reasons.add(
                    new Reason(
                            Verdict.SAFE,
                            name
                                    + " has set corrupt files aside in "
                                    + String.join(", ", corruption.setAside())
                                    + ". Check its log and disk, and delete them once the"
                                    + " cluster is safe."));
        }
    }

    private static void checkClock(
            String name, ClockStatus clock, Consumer<String> reportDegraded) {
        if (clock.missing() || clock.stale()) {
            reportDegraded.accept(
                    name
                            + (clock.missing()
                                    ? " has no cluster time, so it rejects expiry and change feeds."
                                    : " cannot renew its cluster time.")
                            + " Check that most members are reachable, and that their clocks agree.");
        }
        if (clock.stepSeconds() != 0) {
            reportDegraded.accept(
                    "Most clocks have stepped "
                            + (clock.stepSeconds() > 0 ? "forward" : "back")
                            + ", so values may expire late. If the clocks are wrong, correct them"
                            + " within an hour, and restart no node. Otherwise wait for an hour,"
                            + " or restart the nodes one at a time.");
        }
        if (clock.offsetSeconds() != 0) {
            reportDegraded.accept(
                    "The clock of %s is %s s %s the others. Check its time synchronisation."
                            .formatted(
                                    name,
                                    Math.abs(clock.offsetSeconds()),
                                    clock.offsetSeconds() > 0 ? "ahead of" : "behind"));
        }
    }

    static String pluralize(long number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
