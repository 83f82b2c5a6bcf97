package cdcd.client;

/** Other partitions occupy the resolver's memory. Retry after reading them. */
public final class BufferFullException extends RuntimeException {
  private static final long serialVersionUID = 1;

  BufferFullException(KafkaRecord record, String message) {
    super(record + ": " + message);
  }
}
