package coterie.http.keys;

/** What a request is for, as far as it decides which headers apply. */
enum RequestKind {
    /** {@code Coterie-R} applies. */
    READ,
    /** {@code Coterie-W} applies. */
    WRITE,
    /** {@code Coterie-R} applies, and is one replica unless given; above N it counts as N. */
    LISTING
}
