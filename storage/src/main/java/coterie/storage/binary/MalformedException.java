package coterie.storage.binary;

/**
 * Signals that bytes are not valid in this version of their format. The message describes the
 * problem.
 */
public class MalformedException extends Exception {

    private static final long serialVersionUID = 1L;

    /**
     * @param message a description of the problem for operators
     */
    public MalformedException(String message) {
        super(message, null, false, false);
    }
}
