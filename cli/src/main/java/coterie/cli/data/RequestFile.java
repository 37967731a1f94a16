package coterie.cli.data;

import coterie.cli.api.ProblemException;
import coterie.cli.command.UsageException;
import coterie.cli.records.LookaheadReader;
import coterie.client.Codec;
import coterie.config.FileProblem;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the body of a request from a text file, or from standard input for {@code -}. */
final class RequestFile {

    private RequestFile() {}

    /**
     * @param toBody gets the text in UTF-8
     */
    static byte[] read(String file, int maxBytes, Codec.Conversion<byte[], byte[]> toBody) {
        try (InputStream in = file.equals("-") ? System.in : Files.newInputStream(Path.of(file))) {
            byte[] text = new LookaheadReader(in).peekStream().readNBytes(maxBytes + 1);
            if (text.length > maxBytes) {
                throw new ProblemException(
                        "value-too-large: " + file + " has more than " + maxBytes + " bytes");
            }
            return toBody.apply(text);
        } catch (IOException e) {
            throw new UsageException("cannot read " + file + ": " + FileProblem.reason(e), e);
        }
    }
}
