/**
 * The long part {@code hosts}, which runs the packages under systemd, in Docker and on ARM64.
 *
 * <p>{@link Systems} creates Debian systems once. A {@link Box} boots a copy of one, and a {@link
 * Host} runs commands in it.
 */
@NullMarked
package coterie.packaging.hosts;

import org.jspecify.annotations.NullMarked;
