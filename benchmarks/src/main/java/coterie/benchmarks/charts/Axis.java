package coterie.benchmarks.charts;

/**
 * The label and spacing of a chart axis. Its range is that of the values, rounded to its ticks.
 *
 * @param label the quantity and its unit
 * @param spacing how values are laid out along it
 */
public record Axis(String label, Spacing spacing) {

    /** How values are laid out along an axis. */
    public enum Spacing {
        /** Equal distances are equal differences. */
        LINEAR,
        /**
         * The distance from 0 is proportional to the square root of the value, which spreads out
         * small values.
         */
        SQUARE_ROOT,
        /** Equal distances are equal ratios. */
        LOGARITHMIC
    }

    /** A linear axis that starts at 0, or lower if there are negative values. */
    public static Axis linear(String label) {
        return new Axis(label, Spacing.LINEAR);
    }

    /**
     * A square-root axis, which spreads out small values but, unlike a logarithmic axis, includes
     * 0. Negative values are omitted.
     */
    public static Axis squareRoot(String label) {
        return new Axis(label, Spacing.SQUARE_ROOT);
    }

    /** A logarithmic axis. Values that are not positive are omitted. */
    public static Axis logarithmic(String label) {
        return new Axis(label, Spacing.LOGARITHMIC);
    }

    Scale scaleFor(double... values) {
        return switch (spacing) {
            case LINEAR -> Scale.linear(values);
            case SQUARE_ROOT -> Scale.squareRoot(values);
            case LOGARITHMIC -> Scale.logarithmic(values);
        };
    }
}
