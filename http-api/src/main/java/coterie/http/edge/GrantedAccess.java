package coterie.http.edge;

import coterie.cluster.metadata.Credential;
import coterie.http.protocol.Problem;
import coterie.http.protocol.RequestRejectedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks the access of a request in progress again whenever the cluster's credentials have changed.
 * Confined to the exchange's event loop.
 */
final class GrantedAccess {
    private final Supplier<Map<String, Credential>> credentials;
    private final Supplier<Credential> identifyCaller;
    private final List<Consumer<Credential>> checks = new ArrayList<>(1);
    private Map<String, Credential> checkedCredentials;
    private @Nullable Problem denial;

    /**
     * @param checkedCredentials the credentials by which the caller was identified
     * @param identifyCaller identifies the caller again, or throws {@link RequestRejectedException}
     */
    GrantedAccess(
            Supplier<Map<String, Credential>> credentials,
            Map<String, Credential> checkedCredentials,
            Supplier<Credential> identifyCaller) {
        this.credentials = credentials;
        this.identifyCaller = identifyCaller;
        this.checkedCredentials = checkedCredentials;
    }

    /**
     * Adds a check that the caller has already passed. The check fails by throwing {@link
     * RequestRejectedException}.
     */
    void add(Consumer<Credential> check) {
        checks.add(check);
    }

    /** Returns why access is now denied, or null if it is still granted. A denial is permanent. */
    @Nullable Problem recheck() {
        Map<String, Credential> current = credentials.get();
        if (denial == null && !current.equals(checkedCredentials)) {
            try {
                Credential currentCaller = identifyCaller.get();
                checks.forEach(check -> check.accept(currentCaller));
            } catch (RequestRejectedException e) {
                denial = e.problem();
            }
        }
        checkedCredentials = current;
        return denial;
    }
}
