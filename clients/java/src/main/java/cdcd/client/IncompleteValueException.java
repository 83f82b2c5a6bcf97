package cdcd.client;

/** A chunked value lacks a part. The resolver skips its other parts. */
public final class IncompleteValueException extends RuntimeException {
  private static final long serialVersionUID = 1;

  IncompleteValueException(KafkaRecord record, String message) {
    super(record + ": " + message);
  }
}
