package coterie.cli.endtoend.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.testkit.Browser;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.config.SettingSources;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Clients that openapi-generator makes from the document that a node serves. */
@Tag("ci")
class GeneratedClientsTest {

    private static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root")));
    private static final Path GENERATOR =
            ROOT.resolve("cli/target/tools/openapi-generator-cli.jar");
    private static final Path TSC = ROOT.resolve(".ci/console/node_modules/.bin/tsc");

    private static final String PYTHON =
            """
            import sys
            from openapi_client import ApiClient, Configuration, DefaultApi

            api = DefaultApi(ApiClient(Configuration(host=sys.argv[1])))
            for put, get in (api.put_value, api.get_value), (api.put_strong_value, api.get_strong_value):
                put("py", "text", "héllo".encode(), _content_type="text/plain; charset=utf-8")
                put("py", "a/b c+d", bytes(range(256)))
                print(get("py", "text") == "héllo".encode(), get("py", "a/b c+d") == bytes(range(256)))
            api.put_value("py", "text", b"again", _content_type="text/plain")
            read = api.get_siblings("py", "text")
            print(len(read.siblings))
            api.put_value("py", "text", b"merged", coterie_context=read.context, _content_type="text/plain")
            print(*(sibling.text for sibling in api.get_siblings("py", "text").siblings))
            api.put_json_value("py", "json", {"a": [1]})
            api.put_strong_json_value("py", "json", ["b"])
            """;

    private static final String JAVASCRIPT =
            """
            const { Configuration, DefaultApi } = require("./js");

            (async () => {
              const api = new DefaultApi(new Configuration({ basePath: process.argv[2] }));
              const bytes = Buffer.from(Array.from({ length: 256 }, (_, i) => i));
              const text = { bucket: "ts", key: "text" };
              const binary = { bucket: "ts", key: "a/b c+d" };
              for (const kind of ["Value", "StrongValue"]) {
                await api["put" + kind]({ ...text, body: new Blob(["héllo"]) });
                await api["put" + kind]({ ...binary, body: new Blob([bytes]) });
                const back = Buffer.from(await (await api["get" + kind](binary)).arrayBuffer());
                console.log((await (await api["get" + kind](text)).text()) === "héllo", back.equals(bytes));
              }
              await api.putValue({ ...text, body: new Blob(["again"]) });
              const read = await api.getSiblings(text);
              console.log(read.siblings.length);
              await api.putValue({ ...text, body: new Blob(["merged"]), coterieContext: read.context });
              console.log(await (await api.getValue(text)).text());
              await api.putJsonValue({ bucket: "ts", key: "json", body: { a: [1] } });
              await api.putStrongJsonValue({ bucket: "ts", key: "json", body: ["b"] });
            })();
            """;

    private static final String EXPECTED = "true true\ntrue true\n2\nmerged\n";

    @TempDir private static Path dir;

    private static EmbeddedCluster cluster;

    @BeforeAll
    static void start() throws Exception {
        cluster = new EmbeddedCluster(dir.resolve("data"), 1, new SettingSources());
        Files.write(dir.resolve("openapi.json"), cluster.api(0).get("/openapi.json").body());
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    @Test
    void aPythonClientRoundTripsTextAndBytesAndMergesSiblings() throws Exception {
        String python = Browser.findOnPath("python3").getPath();
        assumeTrue(
                run(
                                        python,
                                        "-c",
                                        "import dateutil, urllib3; from pydantic import ConfigDict, validate_call")
                                .status()
                        == 0,
                "pydantic 2, urllib3 or dateutil is not installed");
        generate("python");
        Files.writeString(dir.resolve("python/check.py"), PYTHON);

        assertThat(run(python, "python/check.py", cluster.url(0)).assertSuccess())
                .isEqualToIgnoringCase(EXPECTED);
        assertJsonWasStored("py");
        assertThat(cluster.run(0, "get", "--strong", "py", "text").assertSuccess().strip())
                .isEqualTo("héllo");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void aTypeScriptClientRoundTripsTextAndBytesAndMergesSiblings() throws Exception {
        assumeTrue(Files.exists(TSC), "run npm ci in .ci/console");
        generate("typescript-fetch");
        run(TSC.toString(), "--module", "commonjs", "--outDir", "js", "typescript-fetch/index.ts")
                .assertSuccess();
        Files.writeString(dir.resolve("check.js"), JAVASCRIPT);

        assertThat(run("node", "check.js", cluster.url(0)).assertSuccess()).isEqualTo(EXPECTED);
        assertJsonWasStored("ts");
        assertThat(cluster.run(0, "get", "--strong", "ts", "text").assertSuccess().strip())
                .isEqualTo("héllo");
    }

    private static void assertJsonWasStored(String bucket) {
        String key = bucket + "/json";
        assertThat(cluster.api(0).get("/v1/kv/" + key).contentType()).isEqualTo("application/json");
        assertThat(cluster.api(0).getJson("/v1/kv/" + key)).hasToString("{\"a\":[1]}");
        assertThat(cluster.api(0).get("/v1/strong/" + key).body()).asString().isEqualTo("[\"b\"]");
    }

    private static void generate(String language) throws IOException, InterruptedException {
        assumeTrue(Files.exists(GENERATOR), "only -Pci and -Plong download openapi-generator");
        run(
                        System.getProperty("java.home") + "/bin/java",
                        "-XX:TieredStopAtLevel=1",
                        "-XX:+UseSerialGC",
                        "-jar",
                        GENERATOR.toString(),
                        "generate",
                        "--input-spec",
                        "openapi.json",
                        "--generator-name",
                        language,
                        "--output",
                        language,
                        "--global-property",
                        "apiTests=false,modelTests=false,apiDocs=false,modelDocs=false")
                .assertSuccess();
    }

    private static CliResult run(String... command) throws IOException, InterruptedException {
        Path out = dir.resolve("out");
        Path err = dir.resolve("err");
        Process process =
                new ProcessBuilder(command)
                        .directory(dir.toFile())
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile())
                        .start();
        try {
            return new CliResult(process.waitFor(), Files.readString(out), Files.readString(err));
        } finally {
            process.destroyForcibly();
        }
    }
}
