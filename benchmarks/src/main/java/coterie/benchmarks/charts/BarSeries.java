package coterie.benchmarks.charts;

import java.util.List;

/**
 * One series of a bar chart: a bar of the same colour in each group.
 *
 * @param label the legend label
 * @param values in the order of the groups; none below 0
 */
public record BarSeries(String label, List<MeasuredValue> values) {

    /** Whose readings the caller may change afterwards. */
    public BarSeries {
        values = List.copyOf(values);
    }
}
