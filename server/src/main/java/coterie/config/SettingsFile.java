package coterie.config;

import coterie.config.YamlDocument.Entry;
import coterie.config.YamlDocument.Mapping;
import coterie.config.YamlDocument.Scalar;
import coterie.config.YamlDocument.Sequence;
import coterie.config.YamlDocument.Value;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Maps the entries of a YAML file to settings. */
final class SettingsFile {

    /** Top-level names with this prefix only hold anchors, as in Docker Compose. */
    private static final String EXTENSION_PREFIX = "x-";

    private static final Pattern SHELL_SYNTAX = Pattern.compile("^~/|\\$[{(A-Z]|\\{\\{");

    private final SettingSources sources;
    private final Map<Setting, Entry> previousEntries = new EnumMap<>(Setting.class);

    private SettingsFile(SettingSources sources) {
        this.sources = sources;
    }

    static void read(Path file, SettingSources sources) {
        new SettingsFile(sources).read("", YamlDocument.read(file, sources::warn), false);
    }

    private void read(String prefix, Mapping mapping, boolean isMerged) {
        for (Entry entry : mapping.entries()) {
            String name = prefix + entry.key();
            Setting setting = Setting.named(name);
            boolean isFromMergeKey = isMerged || entry.isMerged();
            if (name.startsWith(EXTENSION_PREFIX)) {
                continue;
            }
            if (setting != null) {
                set(setting, new Entry(name, entry.value(), entry.origin(), isFromMergeKey));
            } else if (entry.value() instanceof Mapping section && prefix.isEmpty()) {
                read(name + ".", section, isFromMergeKey);
            } else if (!isEmptySection(name, entry.value())) {
                sources.recordError(SettingSources.unknown(name, entry.origin()));
            }
        }
    }

    private static boolean isEmptySection(String name, Value value) {
        return switch (value) {
            case Mapping mapping -> mapping.entries().isEmpty();
            case Scalar scalar ->
                    scalar.isNull()
                            && Arrays.stream(Setting.values())
                                    .anyMatch(setting -> setting.key().startsWith(name + "."));
            case Sequence _ -> false;
        };
    }

    private void set(Setting setting, Entry entry) {
        String location = entry.key() + " in " + entry.origin();
        Entry earlier = previousEntries.put(setting, entry);
        if (earlier != null && !earlier.isMerged()) {
            sources.warn(location + " overrides its value in " + earlier.origin() + "; remove one");
        }
        boolean isNull = entry.value() instanceof Scalar scalar && scalar.isNull();
        // An empty security setting is an error,
        // so that a templating mistake cannot leave the node unprotected.
        if (isNull && setting.topic() != Setting.Topic.SECURITY) {
            if (entry.value() instanceof Scalar scalar && scalar.text().isEmpty()) {
                sources.warn(location + " has no value, so its default is used");
            }
            sources.unset(setting);
            return;
        }
        String text = isNull ? null : text(setting, entry.value(), location);
        if (text == null) {
            sources.recordError(
                    new InvalidSettingException(
                            location
                                    + " has no single value: it must be "
                                    + setting.range().plainText()));
            return;
        }
        if (SHELL_SYNTAX.matcher(text).find()) {
            sources.warn(location + " is used as written: '~' and variables are not expanded");
        } else if (text.matches("[“”„‘’].*[“”‘’]")) {
            sources.warn(location + " includes its typographic quotes; YAML's quotes are \" and '");
        }
        sources.set(setting, text, entry.origin());
    }

    private @Nullable String text(Setting setting, Value value, String location) {
        if (setting == Setting.CLUSTER
                || setting == Setting.TRUSTED_PROXIES
                || setting == Setting.HOST_NAMES) {
            return commaSeparated(value);
        }
        if (!(value instanceof Scalar scalar)) {
            return null;
        }
        String text = scalar.text().strip();
        String alias = scalar.alias();
        if (setting == Setting.DATA
                && alias != null
                && !isDataDirectory(text)
                && isDataDirectory(alias)) {
            sources.warn(
                    "%s stays '%s', where an earlier version put the data; move that directory to %s"
                            .formatted(location, alias, text));
            return alias;
        }
        // Text settings stay literal, because YAML would read the zone 'no' as false and the id
        // '007' as a number.
        if (!scalar.allowsTypeConversion() || setting.isText()) {
            return text;
        }
        return setting.isBoolean() ? bool(text) : number(text, location);
    }

    /**
     * Versions up to 0.2.0 used a YAML alias's name as its value, so a data directory may exist
     * under that name.
     */
    private static boolean isDataDirectory(String directory) {
        return directory.indexOf('\0') < 0 && Files.exists(Path.of(directory, "coterie.folder"));
    }

    private static String bool(String text) {
        return switch (text.toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on" -> "true";
            case "false", "no", "off" -> "false";
            default -> text;
        };
    }

    /** The decimal form of a number of YAML 1.1 or 1.2; any other text stays as it is. */
    private String number(String text, String location) {
        String digits = text.replace("_", "").replaceFirst("^\\+", "");
        if (digits.matches("0[0-7]+")) {
            BigInteger octal = new BigInteger(digits, 8);
            if (!octal.equals(new BigInteger(digits))) {
                sources.warn(
                        location + " is read as octal, " + octal + "; remove its leading zero");
            }
            return octal.toString();
        }
        if (digits.matches("0x\\p{XDigit}+|0o[0-7]+|0b[01]+")) {
            int radix = digits.charAt(1) == 'x' ? 16 : digits.charAt(1) == 'o' ? 8 : 2;
            return new BigInteger(digits.substring(2), radix).toString();
        }
        return digits.matches("\\d+(\\.\\d*)?([eE][-+]?\\d{1,2})?")
                ? new BigDecimal(digits).stripTrailingZeros().toPlainString()
                : text;
    }

    /**
     * Converts a string, a mapping, or a list of either to the syntax of {@code --cluster}. Returns
     * null for any other shape.
     */
    private static @Nullable String commaSeparated(Value value) {
        List<String> members = new ArrayList<>();
        for (Value item : value instanceof Sequence list ? list.items() : List.of(value)) {
            switch (item) {
                case Scalar scalar ->
                        members.add(
                                scalar.text()
                                        .strip()
                                        .replaceAll("\\s*([=,])\\s*", "$1")
                                        .replaceAll("\\s+", ",")
                                        .replaceFirst(",$", ""));
                case Mapping mapping -> {
                    for (Entry member : mapping.entries()) {
                        if (!(member.value() instanceof Scalar address)) {
                            return null;
                        }
                        members.add(member.key() + "=" + address.text().strip());
                    }
                }
                case Sequence _ -> {
                    return null;
                }
            }
        }
        return String.join(",", members);
    }
}
