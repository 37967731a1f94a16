package coterie.cli.options;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import tools.jackson.databind.JsonNode;

/** Warns once that a command for many keys has continued without some replicas or regions. */
public final class CoverageWarning {

    private final String consequence;
    private final Set<String> missingRegions = new TreeSet<>();
    private boolean isPrinted;

    public CoverageWarning(String consequence) {
        this.consequence = consequence;
    }

    public List<String> missingRegions() {
        return List.copyOf(missingRegions);
    }

    public void addMissingRegion(String region) {
        if (missingRegions.add(region)) {
            System.err.println(
                    "coterie: warning: %s: the region %s is unreachable"
                            .formatted(consequence, region));
        }
    }

    /** Warns of what this page of a listing, a range read or a delete has missed. */
    public void check(JsonNode page) {
        page.path("missingRegions").forEach(region -> addMissingRegion(region.asString()));
        List<String> missing =
                page.path("missingReplicas").valueStream().map(JsonNode::asString).toList();
        if (!missing.isEmpty()) {
            print(
                    "writes that are stored only on "
                            + String.join(", ", missing)
                            + " were not read");
        }
    }

    public synchronized void print(String reason) {
        if (!isPrinted) {
            isPrinted = true;
            System.err.println("coterie: warning: " + consequence + ": " + reason);
        }
    }
}
