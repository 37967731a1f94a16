package coterie.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the scripts and the manual's commands for what bash 3.2 and the tools of macOS lack. */
@Tag("ci")
class ShellPortabilityTest {

    private static final Pattern SHELL_BLOCK = Pattern.compile("(?s)```(?:sh|bash)\n.*?```");

    private static List<Path> scriptsAndPages() throws IOException {
        List<Path> files = new ArrayList<>(List.of(Shell.ROOT.resolve(".ci/long.sh")));
        for (String directory :
                ". clients docs docs/internals packaging packaging/kubernetes packaging/launcher samples"
                        .split(" ", -1)) {
            try (Stream<Path> entries = Files.list(Shell.ROOT.resolve(directory))) {
                entries.filter(Files::isRegularFile)
                        .filter(file -> file.toString().matches(".*(\\.md|\\.sh|/[a-z]+)"))
                        .forEach(files::add);
            }
        }
        return files;
    }

    private static String commandsIn(Path file) throws IOException {
        String text = new String(Files.readAllBytes(file), UTF_8);
        if (file.toString().endsWith(".md")) {
            text =
                    SHELL_BLOCK
                            .matcher(text)
                            .results()
                            .map(MatchResult::group)
                            .collect(Collectors.joining("\n"));
        }
        return text.replaceAll("(?m)(^| )# .*", "").replace("\\\n", "");
    }

    /** Each row has an example, and the pattern that finds it. */
    @ParameterizedTest
    @CsvSource(
            delimiterString = " => ",
            quoteCharacter = '`',
            textBlock =
                    """
                    $(case $1 in a) b ;; esac) => \\$\\((?:[^()]*+\\([^()]*+\\))*?[^()]*\\bcase\\s
                    declare -A names => \\b(declare|local|typeset) -\\w*[Aglnu]
                    ${name,,} => \\$\\{\\w+([,^@]|\\[-)
                    a |& b => \\|&|&>>|;&|\\[ -v |\\bwait -n|exec \\{|globstar|inherit_errexit
                    mapfile lines => \\b(mapfile|readarray|coproc)\\b
                    timeout 5 a => (?m)(^|[|;&(]) *(timeout|nproc|realpath|setsid|sha256sum|shuf|tac)[ )\\n]
                    sed -i 1d file => \\bsed( -\\w+)* -[irz-]
                    sed 's/a/b/ip' => \\bsed [^|\\n]*(/[gp]*[iI][gp]*['"]|\\\\[+?|sw])
                    tar -c --owner=0 => \\btar .*--(owner|group|sort|mtime|transform|wildcards)
                    date -d now => \\b(date (-d|.*%N)|stat -c|readlink -[efm]|base64 -w|du -\\w*b)
                    grep -oP a => \\b(grep -\\w*P|head -[nc] ?-|find .*-printf|xargs -d|(cp|mv|ln) -\\w*[tT])
                    """)
    void noCommandNeedsANewerBashOrGnuTools(String example, String regex) throws IOException {
        Pattern pattern = Pattern.compile(regex);
        assertThat(example).containsPattern(pattern);
        for (Path file : scriptsAndPages()) {
            assertThat(pattern.matcher(commandsIn(file)).results().map(MatchResult::group))
                    .as("%s", file)
                    .isEmpty();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"flock", "perl"})
    void secondLauncherWaitsForTheBuildWithEitherProgram(String program, @TempDir Path directory)
            throws Exception {
        Shell system = new Shell(directory);
        system.assumeInstalled(program);
        Shell shell = system.withOnlyPrograms("cat dirname grep mkdir rm tee " + program);
        system.run(
                """
                cp "$SOURCES/../coterie" .
                mkdir packaging
                cp -R "$SOURCES/launcher" packaging
                mkfifo finish
                echo 'read -r _ <finish; rm bin/mvn; exit 1' >bin/mvn
                chmod +x bin/mvn
                """);

        Process first = shell.start("./coterie version");
        assertThat(first.inputReader(UTF_8).readLine()).contains("building");
        Process second = shell.start("./coterie version");
        String line = second.inputReader(UTF_8).readLine();
        system.run("echo >finish");

        assertThat(line).contains("waiting for a build");
        assertThat(List.of(first.waitFor(), second.waitFor())).containsOnly(2);
    }
}
