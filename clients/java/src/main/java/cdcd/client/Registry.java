package cdcd.client;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.avro.NameValidator;
import org.apache.avro.Schema;

/** Fetches each Avro schema once. It is thread-safe. */
public final class Registry {
  private static final int TIMEOUT_SECONDS = 30;

  private final String url;
  private final String authorization;
  private final HttpClient client;
  private final Map<String, Schema> schemas = new ConcurrentHashMap<>();

  /** Accepts the converter's schema.registry.url or apicurio.registry.url. */
  public Registry(URI url) {
    this(url, "", HttpClient.newHttpClient());
  }

  /**
   * Also accepts the value of the Authorization header, or "", and a client with your TLS settings.
   */
  public Registry(URI url, String authorization, HttpClient client) {
    if (!url.toString().matches("https?://[^@/]+(/.*)?")) {
      throw new IllegalArgumentException(
          "the registry's URL must be http or https, without a user: pass authorization instead");
    }
    if (authorization.chars().anyMatch(Character::isISOControl)) {
      throw new IllegalArgumentException("authorization has control characters");
    }
    this.url = url.toString().replaceFirst("/+$", "");
    this.authorization = authorization;
    this.client = client;
  }

  Schema schema(String path) throws IOException {
    Schema schema = schemas.get(path);
    if (schema == null) {
      schema = parse(path, get(path));
      schemas.put(path, schema);
    }
    return schema;
  }

  private String get(String path) {
    var request =
        HttpRequest.newBuilder(URI.create(url + path)).version(HttpClient.Version.HTTP_1_1);
    if (!authorization.isEmpty()) {
      request.header("Authorization", authorization);
    }
    // A request's own timeout would not cover the body.
    var call = client.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString());
    try {
      var response = call.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      if (response.statusCode() != 200) {
        throw new IOException("status " + response.statusCode());
      }
      return response.body();
    } catch (IOException | ExecutionException | TimeoutException e) {
      throw new RegistryException(path, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RegistryException(path, e);
    } finally {
      call.cancel(true);
    }
  }

  private static Schema parse(String path, String body) throws IOException {
    try {
      boolean wrapped = path.startsWith("/schemas/"); // Confluent's API
      String text = wrapped ? ConnectJson.MAPPER.readTree(body).path("schema").asText() : body;
      return new Schema.Parser(NameValidator.NO_VALIDATION).setValidateDefaults(false).parse(text);
    } catch (IOException | RuntimeException e) {
      throw new IOException(path + " is not an Avro schema", e);
    }
  }
}
