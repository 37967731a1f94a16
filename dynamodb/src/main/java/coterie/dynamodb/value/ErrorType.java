package coterie.dynamodb.value;

/** The errors of DynamoDB's protocol. */
public enum ErrorType {
    VALIDATION("ValidationException", 400),
    SERIALIZATION("SerializationException", 400),
    UNKNOWN_OPERATION("UnknownOperationException", 400),
    RESOURCE_NOT_FOUND("ResourceNotFoundException", 400),
    TABLE_NOT_FOUND("TableNotFoundException", 400),
    BACKUP_NOT_FOUND("BackupNotFoundException", 400),
    EXPORT_NOT_FOUND("ExportNotFoundException", 400),
    IMPORT_NOT_FOUND("ImportNotFoundException", 400),
    GLOBAL_TABLE_NOT_FOUND("GlobalTableNotFoundException", 400),
    POLICY_NOT_FOUND("PolicyNotFoundException", 400),
    RESOURCE_IN_USE("ResourceInUseException", 400),
    LIMIT_EXCEEDED("LimitExceededException", 400),
    CONDITIONAL_CHECK_FAILED("ConditionalCheckFailedException", 400),
    TRANSACTION_CANCELED("TransactionCanceledException", 400),
    TRANSACTION_IN_PROGRESS("TransactionInProgressException", 400),
    IDEMPOTENT_PARAMETER_MISMATCH("IdempotentParameterMismatchException", 400),
    /** Nothing was changed. */
    THROTTLING("ThrottlingException", 400),
    MISSING_AUTHENTICATION_TOKEN("MissingAuthenticationTokenException", 400),
    INCOMPLETE_SIGNATURE("IncompleteSignatureException", 400),
    UNRECOGNIZED_CLIENT("UnrecognizedClientException", 400),
    INVALID_SIGNATURE("InvalidSignatureException", 400),
    ACCESS_DENIED("AccessDeniedException", 400),
    REQUEST_TOO_LARGE("RequestEntityTooLargeException", 413),
    /** A write may have taken effect, or may still do so. */
    INTERNAL_SERVER_ERROR("InternalServerError", 500);

    private final String code;
    private final int status;

    ErrorType(String code, int status) {
        this.code = code;
        this.status = status;
    }

    /** The name that SDKs turn into an exception class. */
    public String code() {
        return code;
    }

    public int status() {
        return status;
    }
}
