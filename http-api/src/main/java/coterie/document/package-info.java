/**
 * The JSON documents of the admin API, as records that the server writes and the commands read. The
 * order of a record's components is the order of its fields. {@code openapi.json} describes them.
 *
 * <p>Commands also read the documents of the previous release, so a field that is added must be
 * nullable, a list, or a primitive that may default to zero. States and kinds are strings, because
 * a newer node may know more of them. Nothing here depends on the other HTTP packages.
 */
@NullMarked
package coterie.document;

import org.jspecify.annotations.NullMarked;
