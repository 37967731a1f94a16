package coterie.config;

import coterie.text.InvisibleCharacters;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.events.AliasEvent;
import org.yaml.snakeyaml.events.CollectionStartEvent;
import org.yaml.snakeyaml.events.Event;
import org.yaml.snakeyaml.events.NodeEvent;
import org.yaml.snakeyaml.events.ScalarEvent;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.Parser;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.reader.UnicodeReader;

/**
 * Reads the first document of a YAML file, with aliases and merge keys resolved.
 *
 * <p>It uses SnakeYAML's parser without its composer, which rejects files that released versions
 * accept. Unsupported constructs in those files cause a warning.
 */
final class YamlDocument {

    static final int MAX_DEPTH = 50;

    sealed interface Value {}

    /**
     * @param allowsTypeConversion whether YAML may read it as a number, a boolean or null
     * @param alias the name by which it was referred to, or null
     */
    record Scalar(String text, boolean allowsTypeConversion, @Nullable String alias)
            implements Value {

        boolean isNull() {
            return allowsTypeConversion && text.matches("|~|null|Null|NULL");
        }
    }

    record Sequence(List<Value> items) implements Value {}

    /** Its entries are in order of rising precedence, and may repeat a key. */
    record Mapping(List<Entry> entries) implements Value {}

    /**
     * @param origin the file and line
     * @param isMerged whether it comes from a merge key, so that it is meant to be overridden
     */
    record Entry(String key, Value value, String origin, boolean isMerged) {}

    private final String file;
    private final Parser parser;
    private final Consumer<String> warnings;
    private final Map<String, Value> anchors = new HashMap<>();

    private YamlDocument(String file, String text, Consumer<String> warnings) {
        this.file = file;
        this.parser = new ParserImpl(new StreamReader(text), new LoaderOptions());
        this.warnings = warnings;
    }

    /**
     * @throws InvalidSettingException if the file cannot be read as a YAML mapping
     */
    static Mapping read(Path path, Consumer<String> warnings) {
        boolean isStdin = path.toString().equals("-");
        String file = isStdin ? "(standard input)" : path.toString();
        StringWriter text = new StringWriter();
        try (Reader in =
                new UnicodeReader(
                        isStdin
                                ? new ByteArrayInputStream(System.in.readAllBytes())
                                : Files.newInputStream(path))) {
            in.transferTo(text);
            // Concatenated files have byte order marks in the middle.
            String withoutBoms = text.toString().replaceAll("(?m)^\uFEFF", "");
            warnAboutInvisibleCharacters(file, withoutBoms, warnings);
            return new YamlDocument(file, withoutBoms, warnings).root();
        } catch (IOException e) {
            throw invalid(file + " cannot be read: " + FileProblem.reason(e));
        } catch (MarkedYAMLException e) {
            int line = e.getProblemMark().getLine() + 1;
            throw invalid(file + ":" + line + " is not YAML: " + problem(e));
        } catch (YAMLException e) {
            throw invalid(file + " is not YAML: " + e.getMessage());
        }
    }

    /**
     * They are not removed, because an existing zone or data directory may have one in its name.
     */
    private static void warnAboutInvisibleCharacters(
            String file, String text, Consumer<String> warnings) {
        List<String> lines = text.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            String withoutComment = lines.get(i).replaceFirst("(^|[ \t])#.*", "");
            InvisibleCharacters.describe(file + ":" + (i + 1), withoutComment).ifPresent(warnings);
        }
    }

    private static String problem(MarkedYAMLException e) {
        if (e.getContextMark() == null) {
            return e.getProblem();
        }
        int line = e.getContextMark().getLine() + 1;
        return e.getProblem() + " (" + e.getContext() + " at line " + line + ")";
    }

    private static InvalidSettingException invalid(String problem) {
        return new InvalidSettingException("config file " + problem);
    }

    private Mapping root() {
        parser.getEvent();
        if (!consumeIf(Event.ID.DocumentStart)) {
            return new Mapping(List.of());
        }
        Value root = value(0);
        if (!(root instanceof Mapping) && !(root instanceof Scalar empty && empty.isNull())) {
            throw invalid(file + " is not a mapping of names to values, such as 'id: n1'");
        }
        warnAboutTrailingContent();
        return root instanceof Mapping mapping ? mapping : new Mapping(List.of());
    }

    private void warnAboutTrailingContent() {
        try {
            for (Event event = parser.getEvent();
                    !event.is(Event.ID.StreamEnd);
                    event = parser.getEvent()) {
                boolean isEmpty = event instanceof ScalarEvent text && text.getValue().isEmpty();
                if (event instanceof NodeEvent && !isEmpty) {
                    warnings.accept(
                            origin(event)
                                    + " and all later lines are ignored, because only the first"
                                    + " YAML document is read; remove the '---' above");
                    return;
                }
            }
        } catch (YAMLException e) {
            String location =
                    e instanceof MarkedYAMLException marked
                            ? file + ":" + (marked.getProblemMark().getLine() + 1)
                            : file + " has invalid characters: they";
            warnings.accept(
                    location
                            + " and all later lines are ignored, because they are not part of the"
                            + " first YAML document; check the indentation, and remove any '---'"
                            + " or '...' above");
        }
    }

    private Value value(int depth) {
        NodeEvent event = (NodeEvent) parser.getEvent();
        if (depth > MAX_DEPTH) {
            throw invalid(origin(event) + " is nested more than " + MAX_DEPTH + " levels deep");
        }
        if (event instanceof AliasEvent alias) {
            return resolve(alias);
        }
        Value value;
        if (event instanceof ScalarEvent scalar) {
            String tag = scalar.getTag();
            checkTag(event, tag);
            boolean allowsTypeConversion =
                    tag == null
                            ? scalar.isPlain()
                            : tag.startsWith(Tag.PREFIX) && !tag.equals(Tag.STR.getValue());
            value = new Scalar(scalar.getValue(), allowsTypeConversion, null);
        } else {
            checkTag(event, ((CollectionStartEvent) event).getTag());
            value = event.is(Event.ID.MappingStart) ? mapping(depth + 1) : sequence(depth + 1);
        }
        if (event.getAnchor() != null) {
            anchors.put(event.getAnchor(), value);
        }
        return value;
    }

    private Value resolve(AliasEvent alias) {
        String name = alias.getAnchor();
        Value value = anchors.get(name);
        if (value == null) {
            warnings.accept(
                    "*%1$s in %2$s has no anchor &%1$s above it, and is read as '%1$s'"
                            .formatted(name, origin(alias)));
            return new Scalar(name, false, null);
        }
        return value instanceof Scalar scalar
                ? new Scalar(scalar.text(), scalar.allowsTypeConversion(), name)
                : value;
    }

    private void checkTag(Event event, @Nullable String tag) {
        if (tag == null
                || tag.matches("!|" + Tag.PREFIX + "(str|int|float|bool|null|map|seq|merge)")) {
            return;
        }
        String name = "the tag " + tag.replace(Tag.PREFIX, "!!") + " in " + origin(event);
        if (tag.equals(Tag.BINARY.getValue())) {
            throw new InvalidSettingException(name + " is not supported; write the value as text");
        }
        warnings.accept(name + " is not supported; its value is used as written");
    }

    private Sequence sequence(int depth) {
        List<Value> items = new ArrayList<>();
        while (!consumeIf(Event.ID.SequenceEnd)) {
            items.add(value(depth));
        }
        return new Sequence(items);
    }

    private Mapping mapping(int depth) {
        List<Entry> explicit = new ArrayList<>();
        List<Entry> merged = new ArrayList<>();
        while (!consumeIf(Event.ID.MappingEnd)) {
            String origin = origin(parser.peekEvent());
            if (!(value(depth) instanceof Scalar key)) {
                throw invalid(origin + " has a list or mapping in place of a name");
            }
            Value value = value(depth);
            if (key.allowsTypeConversion() && key.text().equals("<<")) {
                merge(value, origin, merged);
            } else {
                explicit.add(new Entry(key.text(), value, origin, false));
            }
        }
        Set<String> keys = new HashSet<>();
        explicit.forEach(entry -> keys.add(entry.key()));
        List<Entry> entries = new ArrayList<>(explicit);
        for (Entry entry : merged) {
            if (keys.add(entry.key())) {
                entries.addFirst(new Entry(entry.key(), entry.value(), entry.origin(), true));
            }
        }
        return new Mapping(entries);
    }

    /** Adds the entries in order of falling precedence. */
    private static void merge(Value value, String origin, List<Entry> merged) {
        for (Value source : value instanceof Sequence list ? list.items() : List.of(value)) {
            if (!(source instanceof Mapping mapping)) {
                throw invalid(origin + " has a '<<' that is not a mapping or a list of mappings");
            }
            merged.addAll(mapping.entries().reversed());
        }
    }

    private boolean consumeIf(Event.ID id) {
        return parser.checkEvent(id) && parser.getEvent() != null;
    }

    private String origin(Event event) {
        return file + ":" + (event.getStartMark().getLine() + 1);
    }
}
