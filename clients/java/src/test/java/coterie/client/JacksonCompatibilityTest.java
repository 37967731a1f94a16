package coterie.client;

import static java.lang.invoke.MethodType.methodType;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import tools.jackson.databind.node.ObjectNode;

/** The CI tier runs this module's default tests again with the oldest supported Jackson. */
class JacksonCompatibilityTest {

    /** A field or method of Jackson in a constant pool, as javap prints it. */
    private static final Pattern REFERENCE =
            Pattern.compile("ref .*// ((?:com/fasterxml|tools)/jackson/[^.]+)\\.(\\S+)");

    @Test
    @EnabledIfSystemProperty(named = "oldest.jackson", matches = ".+")
    void theVersionUnderTestIsTheOneInTheManual() {
        String oldest = System.getProperty("oldest.jackson");

        assertThat(DocumentCodec.JSON.version()).hasToString(oldest);
        assertThat(DocumentCodec.JSON.tokenStreamFactory().version()).hasToString(oldest);

        assertThat(Path.of(System.getProperty("coterie.root"), "docs/java-client.md"))
                .content(UTF_8)
                .contains("Jackson " + oldest);
    }

    /** The JVM links lazily, so other tests find a missing method only if they call it. */
    @Test
    @EnabledIfSystemProperty(named = "oldest.jackson", matches = ".+")
    void everyFieldAndMethodThatTheClientUsesExists() throws Exception {
        List<MatchResult> references = REFERENCE.matcher(disassembleClient()).results().toList();
        List<String> missing = new ArrayList<>();
        for (MatchResult reference : references) {
            Class<?> owner = Class.forName(reference.group(1).replace('/', '.'));
            if (!signatures(owner).contains(reference.group(2))) {
                missing.add(owner.getName() + "." + reference.group(2));
            }
        }

        assertThat(references).isNotEmpty();
        assertThat(missing).isEmpty();
    }

    /** This relies on the parser's byte offsets. */
    @Test
    void embeddedJsonKeepsItsExactBytes() {
        for (String value :
                List.of(
                        "1.50",
                        " -1e3 ",
                        "null",
                        "true ",
                        "\"é,}\"",
                        " {\"a\": [1, {}]}\n",
                        "[]")) {
            String document =
                    "{\"siblings\":[{\"json\":%s},{\"json\":%s,\"version\":\"1\"}]}"
                            .formatted(value, value);

            assertThat(DocumentCodec.readEntries(document.getBytes(UTF_8)))
                    .map(entry -> new String(entry.value().orElseThrow().bytes(), UTF_8))
                    .containsExactly(value, value);
        }
    }

    @Test
    void theNamesOfMapFieldsAreNotJsonPointers() {
        ObjectNode json = DocumentCodec.JSON.createObjectNode();
        MapChanges.of(
                        map ->
                                map.add("/a/b", "x", "y")
                                        .remove("", "z")
                                        .increment("/n", 1)
                                        .increment("/n", 2)
                                        .assign("/r", 4),
                        () -> "id")
                .addTo(json);

        assertThat(json)
                .hasToString(
                        """
                        {"add":{"/a/b":["x","y"]},"remove":{"":["z"]},"increment":{"/n":3},"assign":{"/r":4}}\
                        """);
    }

    private static String disassembleClient() throws Exception {
        Path classes =
                Path.of(Coterie.class.getProtectionDomain().getCodeSource().getLocation().toURI());
        List<String> arguments = new ArrayList<>(List.of("-v"));
        try (Stream<Path> files = Files.walk(classes)) {
            files.map(Path::toString)
                    .filter(name -> name.endsWith(".class"))
                    .forEach(arguments::add);
        }
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text);
        ToolProvider javap = ToolProvider.findFirst("javap").orElseThrow();
        assertThat(javap.run(out, out, arguments.toArray(String[]::new))).isZero();
        return text.toString();
    }

    private static List<String> signatures(Class<?> type) {
        List<String> signatures = new ArrayList<>();
        for (Field field : type.getFields()) {
            signatures.add(field.getName() + ":" + field.getType().descriptorString());
        }
        for (Method method : type.getMethods()) {
            signatures.add(
                    method.getName()
                            + ":"
                            + methodType(method.getReturnType(), method.getParameterTypes())
                                    .descriptorString());
        }
        for (Constructor<?> constructor : type.getDeclaredConstructors()) {
            signatures.add(
                    "\"<init>\":"
                            + methodType(void.class, constructor.getParameterTypes())
                                    .descriptorString());
        }
        return signatures;
    }
}
