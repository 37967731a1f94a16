package coterie.benchmarks.charts;

import java.util.List;

/**
 * One series of a bar chart: a bar of the same colour in each group.
 *
 * @param label the legend label
 * @param values one non-negative value for each group, in order
 */
public record BarSeries(String label, List<MeasuredValue> values) {

    /** Copies the list. */
    public BarSeries {
        values = List.copyOf(values);
    }
}
