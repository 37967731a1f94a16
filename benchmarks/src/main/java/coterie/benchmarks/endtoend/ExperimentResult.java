package coterie.benchmarks.endtoend;

import coterie.benchmarks.load.VariantSummary;
import java.util.List;
import java.util.Optional;

/**
 * The results of one experiment, as a section of the report.
 *
 * @param name identifies its CSV lines
 * @param title its heading
 * @param notes the lines below the heading
 * @param rows the table's rows
 * @param table Markdown that replaces the standard table of the rows, if any
 */
record ExperimentResult(
        String name,
        String title,
        List<String> notes,
        List<VariantSummary> rows,
        Optional<String> table) {
    /** A section with the standard table. */
    ExperimentResult(String name, String title, List<String> notes, List<VariantSummary> rows) {
        this(name, title, notes, rows, Optional.empty());
    }
}
