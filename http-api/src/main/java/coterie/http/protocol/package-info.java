/** The syntax that all routes share: paths, query parameters, JSON, and the documents of errors. */
@NullMarked
package coterie.http.protocol;

import org.jspecify.annotations.NullMarked;
