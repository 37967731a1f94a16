package coterie.cli;

import coterie.http.edge.PercentEncoding;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "keys",
        description = {
            "Prints the keys of a bucket, one per line.",
            "Percent signs, line breaks and bytes that are not UTF-8 are printed as %%XX. 'get',"
                    + " 'put' and 'delete' accept that form."
        },
        footer = "coterie keys cities --prefix z",
        mixinStandardHelpOptions = true)
final class KeysCommand implements Subcommand {

    private static final Pattern LINE_ENDS = Pattern.compile("\\R");

    @Mixin private final ClientOptions client = new ClientOptions();

    @Mixin private final ClientOptions.Timeout timeout = new ClientOptions.Timeout();

    @Mixin private final StrongOptions strong = new StrongOptions();

    @Mixin private final KeyPages pages = new KeyPages();

    @Override
    public Integer call() {
        try (StandardOutput console = new StandardOutput()) {
            pages.forEach(
                    client.client(),
                    strong.space(),
                    timeout.headers(),
                    keys -> keys.forEach(key -> console.line(onOneLine(key))));
        }
        return 0;
    }

    private static String onOneLine(String key) {
        return LINE_ENDS
                .matcher(key)
                .replaceAll(end ->
                        PercentEncoding.encodeForTarget(
                                end.group().getBytes(StandardCharsets.UTF_8)));
    }
}
