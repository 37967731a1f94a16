package coterie.cli.records;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What the user has said about the records of an import file.
 *
 * @param keyFields the fields that form the key, or none for the output of {@code export}
 * @param expiryField the field that holds the time at which a record expires
 * @param isFromCqlsh whether the file is CSV with the escapes of {@link CqlshText}
 */
public record RecordFormat(
        List<String> keyFields, @Nullable String expiryField, boolean isFromCqlsh) {

    public static final RecordFormat EXPORT = keyedBy(List.of());

    public static RecordFormat keyedBy(List<String> keyFields) {
        return new RecordFormat(keyFields, null, false);
    }
}
