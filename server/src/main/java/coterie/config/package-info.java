/**
 * Loads and validates a node's settings. In order of rising precedence, they come from defaults, a
 * YAML file, the environment and flags.
 *
 * <p>Start with {@code Setting} (every name and default), {@code SettingSources} and {@code
 * Settings}. This package does not act on the settings.
 */
@NullMarked
package coterie.config;

import org.jspecify.annotations.NullMarked;
