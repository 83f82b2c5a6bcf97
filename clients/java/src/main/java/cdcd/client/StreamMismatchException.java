package cdcd.client;

/** A change belongs to a different stream than the ledger. */
public final class StreamMismatchException extends RuntimeException {
  private static final long serialVersionUID = 1;

  StreamMismatchException(Change change, String ledger, String stream) {
    super(
        "%s: ledger %s follows stream %s, not %s: "
                .formatted(change.record(), ledger, stream, change.stream())
            + "their revisions are not comparable; call switchStream to change over");
  }
}
