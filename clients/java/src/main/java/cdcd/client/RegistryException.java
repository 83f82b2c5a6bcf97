package cdcd.client;

/** The schema registry did not return a schema. Retrying may help. */
public final class RegistryException extends RuntimeException {
  private static final long serialVersionUID = 1;

  RegistryException(String path, Exception cause) {
    super("schema registry: GET " + path + ": " + cause, cause);
  }
}
