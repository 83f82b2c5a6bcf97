package cdcd.client;

/** An object could not be read. Retrying the same record may help. */
public final class StoreException extends RuntimeException {
  private static final long serialVersionUID = 1;

  StoreException(KafkaRecord record, String message, Exception cause) {
    super(record + ": " + message, cause);
  }
}
