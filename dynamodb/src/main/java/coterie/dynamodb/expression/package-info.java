/**
 * Conditions, updates and projections. {@code Expressions} turns a request's expressions or legacy
 * parameters into {@code Expression} trees, which {@code Evaluator} applies to items. This package
 * does not know tables.
 */
@NullMarked
package coterie.dynamodb.expression;

import org.jspecify.annotations.NullMarked;
