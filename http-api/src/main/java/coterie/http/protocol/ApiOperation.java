package coterie.http.protocol;

/**
 * The operations of the API, each with its name in metrics and traces and the permission that it
 * requires.
 */
public enum ApiOperation {
    GET(RequiredRole.READ),
    PUT(RequiredRole.WRITE),
    /** The update of a map. */
    UPDATE(RequiredRole.WRITE),
    DELETE(RequiredRole.WRITE),
    LIST(RequiredRole.READ),
    /** The route checks the role for each request in the batch. */
    BATCH(RequiredRole.ANY_ROLE),
    PREFIX_DELETE(RequiredRole.WRITE),
    CHANGES(RequiredRole.READ),
    /**
     * A long poll on one key. It is counted separately, because it would distort the read latency.
     */
    WATCH(RequiredRole.READ),
    STRONG_GET(RequiredRole.READ),
    STRONG_PUT(RequiredRole.WRITE),
    STRONG_DELETE(RequiredRole.WRITE),
    /** The routes of transactions and snapshots check the role for each key. */
    TRANSACTION(RequiredRole.ANY_ROLE),
    SNAPSHOT(RequiredRole.ANY_ROLE),
    /** The lock routes check the role, because a lock's name need not be a valid bucket name. */
    LOCK(RequiredRole.ANY_ROLE),
    LOCK_GET(RequiredRole.ANY_ROLE),
    /** A write that may exceed the limits of a key. */
    RESTORE(RequiredRole.ADMIN),
    BUCKET_GET(RequiredRole.READ),
    BUCKET_PUT(RequiredRole.ADMIN),
    BUCKET_DELETE(RequiredRole.ADMIN),
    DYNAMODB_READ(RequiredRole.DEFERRED),
    DYNAMODB_WRITE(RequiredRole.DEFERRED),
    DYNAMODB_OTHER(RequiredRole.DEFERRED),
    STATUS(RequiredRole.ANY_ROLE),
    ADMIN(RequiredRole.CLUSTER_ADMIN),
    BACKUP(RequiredRole.BACKUP),
    OTHER(RequiredRole.NONE);

    /**
     * The permission that an operation requires. {@code READ}, {@code WRITE} and {@code ADMIN} are
     * roles on the bucket in the path.
     */
    public enum RequiredRole {
        NONE,
        /** The endpoint authenticates the caller, because a signature covers the body. */
        DEFERRED,
        ANY_ROLE,
        READ,
        WRITE,
        ADMIN,
        BACKUP,
        CLUSTER_ADMIN
    }

    private final RequiredRole requiredRole;

    ApiOperation(RequiredRole requiredRole) {
        this.requiredRole = requiredRole;
    }

    public RequiredRole requiredRole() {
        return requiredRole;
    }

    public boolean isAudited() {
        return requiredRole == RequiredRole.ADMIN
                || requiredRole == RequiredRole.CLUSTER_ADMIN
                || this == BACKUP
                || this == PREFIX_DELETE;
    }

    public String label() {
        return Json.enumLabel(this);
    }
}
