package coterie.simulator.command.svg;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;

/** A chart that can be rendered as SVG. */
public interface Chart {

    String title();

    /** Renders the chart as an SVG document. The same data always gives the same document. */
    String svg();

    /**
     * Writes the SVG document, replacing an existing file and creating missing directories.
     *
     * @param file a path that ends in {@code .svg}
     */
    default void write(Path file) throws IOException {
        Files.createDirectories(Objects.requireNonNull(file.toAbsolutePath().getParent()));
        Files.writeString(file, svg());
    }
}
