package coterie.dynamodb;

import coterie.cluster.metadata.Grant.Role;
import coterie.dynamodb.operation.TableUse;
import java.util.function.BiPredicate;
import java.util.function.Consumer;

/**
 * An authenticated request.
 *
 * @param target the {@code X-Amz-Target} header
 * @param caller the name of the access token, or empty
 * @param hasRole whether the caller has a role on a table; thread-safe
 * @param auditLogger logs that an authorized deletion begins, and then runs a task on any thread
 * @param onUse is told of each item or page that the request names, on any thread
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record DynamoRequest(
        String target,
        byte[] body,
        String host,
        String caller,
        BiPredicate<Role, String> hasRole,
        Consumer<Runnable> auditLogger,
        TableUse.Listener onUse) {}
