package coterie.http.keys;

/** The kind of a request, which determines the headers that apply to it. */
enum RequestKind {
    /** {@code Coterie-R} applies. */
    READ,
    /** {@code Coterie-W} applies. */
    WRITE,
    /** {@code Coterie-R} applies. It defaults to one replica, and is capped at N. */
    LISTING
}
