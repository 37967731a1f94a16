package coterie.dynamodb.value;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * An error response. Client libraries match on error messages, so the messages copy DynamoDB's,
 * including its typos.
 *
 * <p>Failed conditions are routine, so this exception has no stack trace. It extends {@link
 * CompletionException} so that futures pass it on unwrapped.
 */
public final class DynamoException extends CompletionException {
    private static final long serialVersionUID = 1L;
    private static final int MAX_ARGUMENT_LENGTH = 1_024;

    private final ErrorType type;
    private final transient Map<String, Object> fields;

    public DynamoException(ErrorType type, String message) {
        this(type, message, Map.of());
    }

    /** An error whose response has further fields. */
    public DynamoException(ErrorType type, String message, Map<String, Object> fields) {
        super(message);
        this.type = type;
        this.fields = fields;
    }

    /**
     * Creates a {@code ValidationException}; see {@link #formatMessage} for the template syntax.
     */
    public static DynamoException validation(String template, Object... arguments) {
        return new DynamoException(ErrorType.VALIDATION, formatMessage(template, arguments));
    }

    public static DynamoException invalidParameter(String template, Object... arguments) {
        return validation("One or more parameter values were invalid: " + template, arguments);
    }

    public static DynamoException serialization(String template, Object... arguments) {
        return new DynamoException(ErrorType.SERIALIZATION, formatMessage(template, arguments));
    }

    /**
     * Replaces each pair of braces with an argument, shortened because it may be a client's input.
     */
    public static String formatMessage(String template, Object... arguments) {
        StringBuilder message = new StringBuilder();
        int from = 0;
        for (Object argument : arguments) {
            int placeholderIndex = template.indexOf("{}", from);
            String text = argument.toString();
            message.append(template, from, placeholderIndex)
                    .append(
                            text.length() > MAX_ARGUMENT_LENGTH
                                    ? text.substring(0, MAX_ARGUMENT_LENGTH) + "..."
                                    : text);
            from = placeholderIndex + 2;
        }
        return message.append(template, from, template.length()).toString();
    }

    public static boolean isThrottling(@Nullable Throwable failure) {
        return failure instanceof DynamoException error && error.type == ErrorType.THROTTLING;
    }

    public ErrorType type() {
        return type;
    }

    public Map<String, Object> fields() {
        return fields;
    }

    @Override
    public String getMessage() {
        return Objects.requireNonNull(super.getMessage());
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
        return this;
    }
}
