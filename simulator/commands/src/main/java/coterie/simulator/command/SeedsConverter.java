package coterie.simulator.command;

import coterie.cluster.testkit.Seeds;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/** Reads {@code A..B}, or a single seed, from the command line. */
final class SeedsConverter implements ITypeConverter<Seeds> {

    @Override
    public Seeds convert(String text) {
        try {
            return Seeds.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException(e.getMessage());
        }
    }
}
