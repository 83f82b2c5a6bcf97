package cdcd.client;

/** A reference points to an object that does not exist. */
public final class MissingObjectException extends RuntimeException {
  private static final long serialVersionUID = 1;

  MissingObjectException(KafkaRecord record, String message) {
    super(record + ": " + message);
  }
}
