package cdcd.client;

/** A record cannot be read or applied. Retrying does not help. The message contains no values. */
public final class RecordException extends RuntimeException {
  private static final long serialVersionUID = 1;

  RecordException(KafkaRecord record, String message) {
    super(record + ": " + message);
  }

  RecordException(KafkaRecord record, String message, Throwable cause) {
    super(record + ": " + message, cause);
  }
}
