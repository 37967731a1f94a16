package coterie.cli.options;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;

/** Warns once that a command for many keys has continued without some replicas. */
public final class CoverageWarning {

    private final String consequence;
    private volatile boolean isPrinted;

    public CoverageWarning(String consequence) {
        this.consequence = consequence;
    }

    public boolean isPrinted() {
        return isPrinted;
    }

    /** Warns if this page of a listing, a range read or a delete names missing replicas. */
    public void check(JsonNode page) {
        List<String> missing = new ArrayList<>();
        page.path("missingReplicas").forEach(node -> missing.add(node.asText()));
        printMissing(missing);
    }

    void printMissing(List<String> missing) {
        if (!missing.isEmpty()) {
            print(
                    "writes that are stored only on "
                            + String.join(", ", missing)
                            + " were not read");
        }
    }

    public void print(String reason) {
        if (!isPrinted) {
            isPrinted = true;
            System.err.println("coterie: warning: " + consequence + ": " + reason);
        }
    }
}
