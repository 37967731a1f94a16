package coterie.http.edge;

import java.util.Locale;

/**
 * The operations of the API, each with its name in metrics and traces and the permission that it
 * requires.
 */
public enum ApiOperation {
    GET(Need.READ),
    PUT(Need.WRITE),
    DELETE(Need.WRITE),
    LIST(Need.READ),
    STRONG_GET(Need.READ),
    STRONG_PUT(Need.WRITE),
    STRONG_DELETE(Need.WRITE),
    /** Its route looks at each key, as does that of a snapshot. */
    TRANSACTION(Need.ANY_ROLE),
    SNAPSHOT(Need.ANY_ROLE),
    /** Their route checks the role, since a lock's name need not be that of a bucket. */
    LOCK(Need.ANY_ROLE),
    LOCK_GET(Need.ANY_ROLE),
    BUCKET_GET(Need.READ),
    BUCKET_PUT(Need.ADMIN),
    STATUS(Need.ANY_ROLE),
    ADMIN(Need.ADMIN_OF_ALL),
    OTHER(Need.NOTHING);

    /**
     * The permission that an operation requires. {@code READ}, {@code WRITE} and {@code ADMIN} are
     * roles on the bucket in the path.
     */
    enum Need {
        NOTHING,
        ANY_ROLE,
        READ,
        WRITE,
        ADMIN,
        ADMIN_OF_ALL
    }

    private final Need need;

    ApiOperation(Need need) {
        this.need = need;
    }

    Need need() {
        return need;
    }

    boolean isAudited() {
        return need == Need.ADMIN || need == Need.ADMIN_OF_ALL;
    }

    String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
