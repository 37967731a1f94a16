package coterie.packaging;

import coterie.ring.await.Await;
import coterie.ring.ports.TestPorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * A Kubernetes control plane on loopback. It has no kubelet, so pods are scheduled but never run.
 */
final class ControlPlane {

    private static final String CREDENTIALS =
            """
            openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=api \
                -addext subjectAltName=IP:127.0.0.1,DNS:kubernetes.default.svc -keyout api.key -out api.crt
            token=$(openssl rand -hex 16)
            echo "$token,admin,1,system:masters" >tokens.csv
            kubectl config set-cluster test --server=https://127.0.0.1:$API_PORT --certificate-authority=api.crt
            kubectl config set-credentials admin --token=$token
            kubectl config set-context test --cluster=test --user=admin
            kubectl config use-context test
            """;

    private final Map<Path, Process> processesByLog = new LinkedHashMap<>();
    private final Shell shell;

    ControlPlane(Path directory) {
        shell =
                new Shell(directory)
                        .with("HOME", directory)
                        .with("KUBECONFIG", directory.resolve("kubeconfig"))
                        .with("API_PORT", TestPorts.next())
                        .with("STORE", "http://127.0.0.1:" + TestPorts.next())
                        .with("STORE_PEER", "http://127.0.0.1:" + TestPorts.next());
    }

    void start() throws Exception {
        shell.assumeInstalled("kube-apiserver");
        shell.run(CREDENTIALS);
        launch(
                "etcd",
                """
                --listen-client-urls=$STORE --advertise-client-urls=$STORE --listen-peer-urls=$STORE_PEER \
                --initial-advertise-peer-urls=$STORE_PEER --initial-cluster=default=$STORE_PEER
                """);
        launch(
                "kube-apiserver",
                """
                --etcd-servers=$STORE --bind-address=127.0.0.1 --secure-port=$API_PORT \
                --advertise-address=127.0.0.1 --endpoint-reconciler-type=none \
                --tls-cert-file=api.crt --tls-private-key-file=api.key \
                --token-auth-file=tokens.csv --authorization-mode=RBAC --service-account-issuer=test \
                --service-account-key-file=api.key --service-account-signing-key-file=api.key \
                --disable-admission-plugins=TaintNodesByCondition --watch-cache=false
                """);
        await("kubectl get --raw /readyz");
        String options = "--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false";
        launch("kube-scheduler", options);
        launch(
                "kube-controller-manager",
                options + " --controllers=statefulset,job,serviceaccount,persistentvolume-binder");
    }

    private void launch(String program, String options) throws Exception {
        processesByLog.put(
                shell.dir().resolve(program + ".log"),
                shell.start("exec >%1$s.log 2>&1 %1$s %2$s".formatted(program, options)));
    }

    /** Returns a shell whose kubectl uses a new namespace with the strictest pod security. */
    Shell newNamespace(String name, Path directory) throws Exception {
        Shell user = new Shell(directory, shell.environment()).with("NAMESPACE", name);
        user.run(
                """
                kubectl create namespace $NAMESPACE
                kubectl label namespace $NAMESPACE pod-security.kubernetes.io/enforce=restricted
                kubectl config set-context test --namespace=$NAMESPACE
                """);
        return user;
    }

    /** Waits until the script succeeds. */
    void await(String script) throws Exception {
        Await.until(
                script,
                () -> {
                    for (Map.Entry<Path, Process> entry : processesByLog.entrySet()) {
                        if (!entry.getValue().isAlive()) {
                            throw new AssertionError(Files.readString(entry.getKey()));
                        }
                    }
                    return shell.start("exec >/dev/null 2>&1; " + script).waitFor() == 0;
                });
    }

    void stop() throws InterruptedException {
        for (Process process : processesByLog.values()) {
            process.destroyForcibly().waitFor();
        }
    }
}
