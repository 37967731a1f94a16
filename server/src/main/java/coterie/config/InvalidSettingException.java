package coterie.config;

/**
 * Thrown when a setting is unknown, missing or invalid. The message names the setting and its
 * allowed values.
 */
public final class InvalidSettingException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    public InvalidSettingException(String message) {
        super(message);
    }
}
