/** The adapter for Vert.x's internal packages. It depends on no other package of Coterie. */
@NullMarked
package coterie.vertx;

import org.jspecify.annotations.NullMarked;
