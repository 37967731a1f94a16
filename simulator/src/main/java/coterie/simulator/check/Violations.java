package coterie.simulator.check;

import java.util.ArrayList;
import java.util.List;

/** Collects the rule violations of a run. */
public final class Violations {

    /** Enough for a diagnosis, since later violations mostly follow from the first. */
    private static final int MAX_KEPT = 40;

    private final TracedScheduler scheduler;
    private final List<Violation> violations = new ArrayList<>();

    public Violations(TracedScheduler scheduler) {
        this.scheduler = scheduler;
    }

    public void report(Rule rule, String description) {
        scheduler.trace("violation of " + rule, description);
        boolean isFirstForRule =
                violations.stream().noneMatch(violation -> violation.rule() == rule);
        if (isFirstForRule || violations.size() < MAX_KEPT) {
            violations.add(new Violation(rule, scheduler.now(), description));
        }
    }

    public void require(boolean condition, Rule rule, String description) {
        if (!condition) {
            report(rule, description);
        }
    }

    public List<Violation> toList() {
        return List.copyOf(violations);
    }
}
