package coterie.packaging.hosts;

import java.nio.file.Path;

/** What the tests install: the packages of this build, and the systems of {@code systems.sh}. */
final class Systems {

    static final Path ROOT = Path.of(System.getProperty("coterie.root"));
    static final Path SCRIPTS = ROOT.resolve("packaging/src/test/sh");
    static final Path DIRECTORY = ROOT.resolve(System.getProperty("hosts.systems", "target/hosts"));

    static final String VERSION = System.getProperty("coterie.version");
    static final Path PACKAGE = ROOT.resolve("packaging/target/coterie_" + VERSION + "_all.deb");
    static final Path ARCHIVE = ROOT.resolve("packaging/target/coterie-" + VERSION + ".tar.gz");

    /** Short runs on few cores gain nothing from the optimizing compiler. */
    static final String JAVA_OPTIONS = "-Xmx256m -XX:TieredStopAtLevel=1";

    private Systems() {}

    /** Returns the system's directory, which is created at its first use. */
    static Path get(String name) {
        Host.local().run("'%s/systems.sh' '%s' %s".formatted(SCRIPTS, DIRECTORY, name));
        return DIRECTORY.resolve(name);
    }

    /**
     * Whether to use this machine's own service instead of a box. That installs packages and
     * deletes volumes, so the machine must be declared disposable.
     */
    static boolean usesOwn(String probe) {
        return Boolean.getBoolean("hosts.disposable")
                && Host.local().run(probe + " >/dev/null 2>&1 || echo missing").isEmpty();
    }
}
