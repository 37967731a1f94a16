package coterie.packaging.hosts;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Hosts in 10.0.0.0/8, joined by a bridge in the operator's machine, who may log in to them. */
final class Network implements AutoCloseable {

    /** Keeps the variables from one script to the next, as one Bash session would. */
    private static final String SESSION =
            """
            . ./.session
            trap 'declare -p hosts ${!COTERIE_*} >~/.session 2>/dev/null || true' EXIT
            """;

    private final Map<String, Box> boxes = new TreeMap<>();
    private @Nullable Box operator;
    private String publicKey = "";
    private int links;

    /** Returns the shell of an ordinary user who may use {@code sudo}. */
    Host addOperator() throws IOException {
        operator = Box.withSystemd("server", "operator");
        operator.host()
                .run(
                        """
                        ip link add lan type bridge
                        ip link set lan address 02:00:00:00:00:01 up
                        ip address add 10.255.0.1/8 dev lan
                        useradd -m ada
                        echo 'ada ALL=NOPASSWD: ALL' >/etc/sudoers.d/ada
                        """);
        Host user = operator.host().as("ada");
        publicKey =
                user.run(
                        """
                        touch .session
                        mkdir .ssh
                        printf 'StrictHostKeyChecking accept-new\\nLogLevel error\\n' >.ssh/config
                        ssh-keygen -q -t ed25519 -N '' -f .ssh/id_ed25519
                        cat .ssh/id_ed25519.pub
                        """);
        return user.with(SESSION);
    }

    void add(List<String> addresses) throws IOException {
        for (String address : addresses) {
            boxes.put(address, Box.withSystemd("server", "host-" + address.replace('.', '-')));
            host(address)
                    .run(
                            """
                            echo '%s' | install -D -m 600 /dev/stdin .ssh/authorized_keys
                            echo COTERIE_JAVA_OPTS='%s' >/etc/default/coterie
                            """
                                    .formatted(publicKey, Systems.JAVA_OPTIONS));
            connect(address);
        }
    }

    /** A host keeps its hardware address when it boots again. */
    private void connect(String address) {
        Host.local()
                .run(
                        """
                        hub() { nsenter -n -t %s ip link "$@"; }
                        hub add link%s type veth peer name eth0 address $(printf '02:00:%%02x:%%02x:%%02x:%%02x' %s) \
                            netns %s
                        hub set link%2$s master lan up
                        """
                                .formatted(
                                        Objects.requireNonNull(operator).pid(),
                                        links++,
                                        address.replace('.', ' '),
                                        box(address).pid()));
        host(address).run("ip address add " + address + "/8 dev eth0; ip link set eth0 up");
    }

    private Box box(String address) {
        return Objects.requireNonNull(boxes.get(address), address);
    }

    Host host(String address) {
        return box(address).host();
    }

    /** As in a power failure, its peers get no notice: the link goes down first. */
    void kill(String address) {
        host(address).run("ip link set eth0 down");
        try {
            box(address).kill();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    void boot(String address) {
        try {
            box(address).boot();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        connect(address);
    }

    /** Logs the host's journal, and removes the host with its disk. */
    void destroy(String address) throws IOException {
        try (Box box = box(address)) {
            boxes.remove(address);
            box.printJournal();
        }
    }

    void destroyAll() throws IOException {
        for (String address : List.copyOf(boxes.keySet())) {
            destroy(address);
        }
    }

    @Override
    public void close() throws IOException {
        try (Box _ = operator) {
            destroyAll();
        }
    }
}
