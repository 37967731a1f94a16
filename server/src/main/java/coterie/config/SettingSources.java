package coterie.config;

import coterie.text.InvisibleCharacters;
import coterie.text.NameSuggester;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Merges the sources of settings. Flags override the environment, which overrides the file. */
public final class SettingSources {

    private static final String ENVIRONMENT_PREFIX = "COTERIE_";

    /** Variables that are not settings, but are used by the launcher, the commands or the build. */
    private static final List<String> OTHER_VARIABLES =
            List.of(
                    "COTERIE_JAVA_OPTS",
                    "COTERIE_CLASSPATH",
                    "COTERIE_PREPARE",
                    "COTERIE_URL",
                    "COTERIE_CONFIG",
                    "COTERIE_TOKEN",
                    "COTERIE_CA",
                    "COTERIE_FENCE",
                    "COTERIE_WATCHDOG");

    private final Map<Setting, RawValue> rawValues = new EnumMap<>(Setting.class);
    private final Set<String> errors = new LinkedHashSet<>();
    private final Set<String> fileWarnings = new LinkedHashSet<>();

    /**
     * The unparsed value of a setting.
     *
     * @param text the value
     * @param origin its source, for messages
     */
    record RawValue(String text, String origin) {}

    /**
     * Loads a YAML file, or standard input for {@code -}. Call it before adding the other sources.
     *
     * @throws InvalidSettingException if the file cannot be read as YAML; other errors are recorded
     */
    public SettingSources file(Path path) {
        SettingsFile.read(path, this);
        return this;
    }

    void set(Setting setting, String text, String origin) {
        rawValues.put(setting, new RawValue(text, origin));
    }

    void unset(Setting setting) {
        rawValues.remove(setting);
    }

    void warn(String warning) {
        fileWarnings.add(warning);
    }

    /** Problems in the file that do not prevent the node from starting. */
    public List<String> fileWarnings() {
        return List.copyOf(fileWarnings);
    }

    /**
     * Loads the environment variables.
     *
     * @param warnings receives a warning for each unknown {@code COTERIE_} variable
     */
    public SettingSources environment(Map<String, String> variables, Consumer<String> warnings) {
        new TreeMap<>(variables)
                .forEach((variable, text) -> {
                    if (!variable.startsWith(ENVIRONMENT_PREFIX)
                            || OTHER_VARIABLES.contains(variable)) {
                        return;
                    }
                    for (Setting setting : Setting.values()) {
                        if (setting.environmentVariable().equals(variable)) {
                            rawValues.put(setting, new RawValue(text, variable));
                            InvisibleCharacters.describe(variable, text.strip())
                                    .ifPresent(warnings);
                            return;
                        }
                    }
                    List<String> knownNames =
                            Arrays.stream(Setting.values())
                                    .map(Setting::environmentVariable)
                                    .toList();
                    warnings.accept(
                            "the environment variable "
                                    + variable
                                    + " is not a setting; did you mean "
                                    + NameSuggester.nearest(variable, knownNames)
                                    + "?");
                });
        return this;
    }

    /** Adds a flag's value. */
    public SettingSources flag(Setting setting, String text) {
        rawValues.put(setting, new RawValue(text, "--" + setting.key()));
        return this;
    }

    /** Records an error instead of throwing it, so that all errors are reported together. */
    void recordError(InvalidSettingException error) {
        errors.add(String.valueOf(error.getMessage()));
    }

    /**
     * Returns the supplier's result or, if the setting is invalid, records the error and returns
     * null.
     */
    <T> @Nullable T tryRead(Supplier<@Nullable T> read) {
        try {
            return read.get();
        } catch (InvalidSettingException error) {
            recordError(error);
            return null;
        }
    }

    /** Throws an exception with one line for each recorded error, if there are any. */
    void throwIfInvalid() {
        if (!errors.isEmpty()) {
            throw new InvalidSettingException(String.join("\n", errors));
        }
    }

    /** Where the setting's value comes from. */
    public String origin(Setting setting) {
        RawValue value = rawValues.get(setting);
        return value == null ? "default" : value.origin();
    }

    /**
     * The value from the source with the highest precedence, or else the default. Null if there is
     * neither.
     */
    public @Nullable String text(Setting setting) {
        RawValue value = rawValues.get(setting);
        return value != null ? value.text() : setting.defaultValue();
    }

    /** Whether any source sets the setting. */
    public boolean has(Setting setting) {
        return rawValues.containsKey(setting);
    }

    /** An error about a setting's value, naming where it came from. */
    InvalidSettingException invalid(Setting setting, String reason) {
        RawValue value = rawValues.get(setting);
        String origin =
                value == null || value.origin().equals("--" + setting.key())
                        ? "--" + setting.key()
                        : setting.key() + " (from " + value.origin() + ")";
        return new InvalidSettingException(
                value == null
                        ? origin + " " + reason
                        : origin + " '" + value.text() + "' " + reason);
    }

    /** The error for an unknown setting name. */
    static InvalidSettingException unknown(String name, String origin) {
        List<String> knownNames = Arrays.stream(Setting.values()).map(Setting::key).toList();
        return new InvalidSettingException(
                "unknown setting '"
                        + name
                        + "' in "
                        + origin
                        + "; did you mean "
                        + NameSuggester.nearest(name, knownNames)
                        + "?");
    }

    /** The known flag that is nearest to an unknown one. */
    public static String nearestFlag(String flag, List<String> otherFlags) {
        List<String> knownNames = new ArrayList<>(otherFlags);
        for (Setting setting : Setting.values()) {
            knownNames.add("--" + setting.key());
        }
        return NameSuggester.nearest(flag, knownNames);
    }
}
