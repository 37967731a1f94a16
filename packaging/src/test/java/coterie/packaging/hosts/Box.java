package coterie.packaging.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A copy of a Debian system that runs in its own namespaces; see {@code box.sh}. */
final class Box implements AutoCloseable {

    private static final String SYSTEMD = "/usr/lib/systemd/systemd";

    /** Java ignores a memory limit unless the CPU controllers are there too. */
    private static final String DOCKER_CONTROLLERS =
            "memory devices freezer pids cpu cpuacct cpuset blkio";

    private final Path root;
    private final List<String> arguments;
    private @Nullable Process keeper;
    private long pid;

    private Box(String system, String name, String... arguments) {
        this.root = Systems.DIRECTORY.resolve("boxes").resolve(name);
        this.arguments = List.of(arguments);
        Host.local()
                .with("trap 'echo This part needs root, and a machine that allows namespaces.' ERR")
                .run("unshare --pid --fork --mount --net --uts --ipc --cgroup true");
        Host.local()
                .run(
                        "rm -rf '%s'; mkdir -p '%1$s'; cp -aT --reflink=auto '%s' '%1$s'"
                                .formatted(root, Systems.get(system)));
    }

    static Box withSystemd(String system, String name) throws IOException {
        Box box = new Box(system, name, "none", SYSTEMD);
        box.boot();
        return box;
    }

    static Box withDocker() throws IOException {
        Box box = new Box("docker", "docker", DOCKER_CONTROLLERS, "catatonit", "-P");
        box.boot();
        box.host().run("setsid -f dockerd >/var/log/dockerd.log 2>&1");
        box.host().await("docker info || ! cat /var/log/dockerd.log");
        return box;
    }

    void boot() throws IOException {
        List<String> command =
                new ArrayList<>(List.of(Systems.SCRIPTS + "/box.sh", root.toString()));
        command.addAll(arguments);
        Path log = root.resolve("boot.log");
        keeper = new ProcessBuilder(command).redirectError(log.toFile()).start();
        String line = keeper.inputReader(UTF_8).readLine();
        assertThat(line).as("this machine boots a box: %s", Files.readString(log)).isNotNull();
        pid = Long.parseLong(line);
        if (arguments.contains(SYSTEMD)) {
            host().await("systemctl is-system-running | grep -E 'running|degraded'");
        }
    }

    /** The id of its process 1, on the machine that runs the tests. */
    long pid() {
        return pid;
    }

    /** Runs commands as root, until the next boot. */
    Host host() {
        String entry =
                "nsenter -t %s -m -p -n -u -i -C env -i PATH=/usr/sbin:/usr/bin HOME=/root"
                        .formatted(pid);
        return new Host(List.of(entry.split(" ", -1)), "cd\n");
    }

    /** Works also after a kill. */
    void printJournal() {
        Host.local()
                .run(
                        "chroot '%s' journalctl -D /var/log/journal -u coterie -o cat -n 200 || true"
                                .formatted(root));
    }

    /** Kills all its processes at once. */
    void kill() throws IOException {
        if (keeper != null) {
            keeper.getOutputStream().close();
            assertThat(Await.exitStatus(keeper)).as("the status of box.sh").isZero();
            keeper = null;
        }
    }

    @Override
    public void close() throws IOException {
        kill();
        Host.local().run("rm -rf '" + root + "'");
    }
}
