/**
 * A JUnit extension that gives an application's tests a cluster: {@link
 * coterie.junit.CoterieCluster}. It controls {@code coterie dev} in a child process, and loads none
 * of the server's classes.
 */
@NullMarked
package coterie.junit;

import org.jspecify.annotations.NullMarked;
