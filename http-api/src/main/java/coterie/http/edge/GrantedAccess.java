package coterie.http.edge;

import coterie.replication.membership.metadata.Credential;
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
    private final Supplier<Credential> caller;
    private final List<Consumer<Credential>> checks = new ArrayList<>(1);
    private Map<String, Credential> checked;
    private @Nullable Problem loss;

    /**
     * @param checked the credentials by which the caller was identified
     * @param caller identifies the caller again, or throws {@link RequestRejectedException}
     */
    GrantedAccess(
            Supplier<Map<String, Credential>> credentials,
            Map<String, Credential> checked,
            Supplier<Credential> caller) {
        this.credentials = credentials;
        this.caller = caller;
        this.checked = checked;
    }

    /** Adds a check that the caller has passed. It throws {@link RequestRejectedException}. */
    void add(Consumer<Credential> check) {
        checks.add(check);
    }

    /** Why the request has lost its access, or null. A loss is permanent. */
    @Nullable Problem loss() {
        Map<String, Credential> current = credentials.get();
        if (loss == null && !current.equals(checked)) {
            try {
                Credential now = caller.get();
                checks.forEach(check -> check.accept(now));
            } catch (RequestRejectedException e) {
                loss = e.problem();
            }
        }
        checked = current;
        return loss;
    }
}
