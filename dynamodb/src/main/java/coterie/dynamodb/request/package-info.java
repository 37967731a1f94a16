/**
 * Parses request bodies and checks their form. {@code Shapes} declares the parameters, and {@code
 * RequestParser} reads them. This package knows neither expressions nor tables.
 */
@NullMarked
package coterie.dynamodb.request;

import org.jspecify.annotations.NullMarked;
